import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

/** The applications for Kafka's Java client. measure.py describes the input and the output. */
public class Application {
  static final java.io.PrintStream progress = System.out;

  static void consume(String name, String topic, Map<String, Object> config) {
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    while (true) {
      try {
        if (consumer.poll(Duration.ofSeconds(1)).isEmpty()) continue;
        consumer.commitSync();
        progress.println(name);
      } catch (KafkaException error) {
        error.printStackTrace();
      }
    }
  }

  static void run(String bootstrap, String[] words) throws Exception {
    String name = words[0], role = words[1], topic = words[2], group = words[3];
    var config = new HashMap<String, Object>();
    for (int i = 4; i < words.length; i += 2) config.put(words[i], words[i + 1]);
    config.putAll(Map.of("bootstrap.servers", bootstrap, "client.id", name));
    if (role.equals("consumer")) {
      config.putAll(Map.of("group.id", group, "enable.auto.commit", false));
      consume(name, topic, config);
    }
    boolean isTransactional = role.equals("transactional");
    if (isTransactional) config.put("transactional.id", name);
    var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    if (isTransactional) producer.initTransactions();
    var offsets = Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1));
    while (true) {
      if (isTransactional) producer.beginTransaction();
      producer.send(new ProducerRecord<>(topic, name)).get();
      if (isTransactional) {
        producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata(group));
        producer.commitTransaction();
      }
      progress.println(name);
      Thread.sleep(200);
    }
  }

  public static void main(String[] args) {
    System.setOut(System.err);  // The client logs to System.out.
    for (var line : Arrays.copyOfRange(args, 1, args.length)) {
      new Thread(() -> {
        try {
          run(args[0], line.split(" "));
        } catch (Exception error) {
          error.printStackTrace();
        }
      }).start();
    }
  }
}
