// Runs Apache Kafka brokers one after another in one JVM, for brokers.py. Each line of input is the
// path of a server.properties file to start with, or "stop". Each gets one line of output.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import kafka.server.KafkaConfig;
import kafka.server.KafkaServer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;

public class KafkaBrokers {
  public static void main(String[] arguments) throws Exception {
    org.apache.log4j.LogManager.getLoggerRepository().setThreshold(org.apache.log4j.Level.OFF);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    KafkaServer broker = null;
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      if (line.equals("stop")) {
        broker.shutdown();
        System.out.println("stopped");
        continue;
      }
      try {
        KafkaConfig config = KafkaConfig.fromProps(Utils.loadProps(line), false);
        broker = new KafkaServer(config, Time.SYSTEM, scala.Option.empty(), false);
        broker.startup();
        System.out.println("started");
      } catch (Throwable failure) {
        while (failure.getCause() != null) failure = failure.getCause();
        System.out.println("failed: " + failure.toString().replace('\n', ' '));
      }
    }
    Runtime.getRuntime().halt(0);
  }
}
