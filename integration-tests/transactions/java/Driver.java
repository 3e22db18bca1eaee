import java.lang.reflect.Field;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** The driver for Kafka's Java client. ../driver.py describes its commands. */
public class Driver {
  static final Map<String, Driver> drivers = new ConcurrentHashMap<>();
  static String bootstrap;
  static int timeoutMs;

  final String name;
  final List<Future<RecordMetadata>> enqueued = new ArrayList<>();
  Producer<String, String> producer;

  Driver(String key) {
    name = key.split("/")[0];
  }

  void connect(Map<String, Object> overrides) {
    var config = new HashMap<String, Object>(
        Map.of("bootstrap.servers", bootstrap, "client.id", name, "request.timeout.ms", timeoutMs));
    config.putAll(overrides);
    producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  List<Future<RecordMetadata>> send(String value) {
    return producer.partitionsFor(name).stream()
        .map(each -> producer.send(new ProducerRecord<>(name, each.partition(), null, value)))
        .toList();
  }

  static void await(List<Future<RecordMetadata>> records) throws Exception {
    for (var record : records) record.get();
  }

  static Field field(Object owner, String name) throws Exception {
    var field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  Object transactionManager() throws Exception {
    return field(producer, "transactionManager").get(producer);
  }

  /** Sets the same fields as FlinkKafkaInternalProducer.resumeTransaction. */
  void resume(Driver original) throws Exception {
    connect(Map.of("transactional.id", name));
    var manager = transactionManager();
    synchronized (manager) {
      var identity = field(manager, "producerIdAndEpoch");
      identity.set(manager, identity.get(original.transactionManager()));
      var state = field(manager, "currentState");
      for (var each : state.getType().getEnumConstants()) {
        if (each.toString().equals("IN_TRANSACTION")) state.set(manager, each);
      }
      field(manager, "transactionStarted").set(manager, true);
    }
  }

  synchronized void run(String command, String number) throws Exception {
    switch (command) {
      case "init" -> {
        connect(Map.of("transactional.id", name));
        producer.initTransactions();
      }
      case "resume" -> resume(drivers.get(name + "/" + number));
      case "begin" -> producer.beginTransaction();
      case "commit" -> producer.commitTransaction();
      case "abort" -> producer.abortTransaction();
      case "send" -> await(send(number));
      case "offsets" -> producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition(name, 0), new OffsetAndMetadata(Long.parseLong(number))),
          new ConsumerGroupMetadata(name));
      // The producer learns of a new leader before its requests to the old one time out.
      case "idempotent" -> connect(
          Map.of("metadata.max.age.ms", timeoutMs / 5, "delivery.timeout.ms", 2 * timeoutMs));
      case "enqueue" -> enqueued.addAll(send(number));
      case "flush" -> await(enqueued);
      default -> throw new IllegalArgumentException(command);
    }
  }

  public static void main(String[] args) {
    bootstrap = args[1];
    timeoutMs = Integer.parseInt(args[2]);
    var responses = System.out;
    System.setOut(System.err);  // The client logs to System.out.
    for (var input = new Scanner(System.in); input.hasNextLine();) {
      var words = input.nextLine().split(" ");
      var driver = drivers.computeIfAbsent(words[0], Driver::new);
      new Thread(() -> {
        try {
          driver.run(words[1], words[2]);
          responses.println(words[0] + " ok");
        } catch (Throwable error) {
          error.printStackTrace();
          responses.println(words[0] + " " + error.toString().replace('\n', ' '));
        }
      }).start();
    }
  }
}
