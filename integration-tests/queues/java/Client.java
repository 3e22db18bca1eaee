// The program for Kafka's Java client. real_clients.py describes its commands.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

public class Client {
  static final Duration POLL = Duration.ofMillis(300);
  static String bootstrap, name;
  static Admin admin;

  public static void main(String[] arguments) throws Exception {
    bootstrap = arguments[1];
    name = arguments[2];
    admin = Admin.create(config());
    try {
      switch (arguments[0]) {
        case "basics" -> basics();
        case "pattern" -> pattern();
        default -> queue(Long.parseLong(arguments[3]));
      }
    } catch (Exception failure) {
      failure.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  static Map<String, Object> config(String... pairs) {
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap));
    for (int i = 0; i < pairs.length; i += 2) config.put(pairs[i], pairs[i + 1]);
    return config;
  }

  static void require(boolean holds, String what) {
    if (!holds) throw new IllegalStateException("Expected " + what);
  }

  // The driver ends a program that waits for too long.
  static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) Thread.sleep(100);
  }

  static void create(String topic) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, Optional.of(3), Optional.empty()))).all().get();
  }

  static Producer<String, String> producer(String... pairs) {
    return new KafkaProducer<>(config(pairs), new StringSerializer(), new StringSerializer());
  }

  static Consumer<String, String> consumer(String protocol) {
    var config = config("group.id", name, "group.protocol", protocol,
        "auto.offset.reset", "earliest", "isolation.level", "read_committed");
    return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
  }

  static void expect(Consumer<String, String> consumer, String... values) {
    var got = new ArrayList<String>();
    while (got.size() < values.length) consumer.poll(POLL).forEach(each -> got.add(each.value()));
    require(got.equals(List.of(values)), List.of(values) + ", but got " + got);
  }

  static void basics() throws Exception {
    create(name);
    var partition = new TopicPartition(name, 0);
    try (var producer = producer("transactional.id", name)) {
      producer.initTransactions();
      for (String value : List.of("aborted", "committed")) {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>(name, 0, null, value)).get();
        if (value.equals("aborted")) producer.abortTransaction();
        else producer.commitTransaction();
      }
    }
    for (String protocol : List.of("classic", "consumer")) {
      try (var consumer = consumer(protocol)) {
        consumer.subscribe(List.of(name));
        expect(consumer, "committed");
        consumer.commitSync();
        require(consumer.committed(Set.of(partition)).get(partition).offset() >= 3, "an offset");
        var group = admin.describeConsumerGroups(List.of(name)).all().get().get(name);
        require(group.members().size() == 1, "one member in " + group);
      }
      admin.alterConsumerGroupOffsets(name, Map.of(partition, new OffsetAndMetadata(0))).all().get();
      var offsets = admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata().get();
      require(offsets.get(partition).offset() == 0, "the altered offset in " + offsets);
    }
    administer(partition);
  }

  static void administer(TopicPartition partition) throws Exception {
    var paged = new DescribeTopicsOptions().partitionSizeLimitPerResponse(2);
    var topic = admin.describeTopics(List.of(name), paged).allTopicNames().get().get(name);
    require(topic.partitions().size() == 3, "three partitions in " + topic);
    var end = admin.listOffsets(Map.of(partition, OffsetSpec.latest())).all().get().get(partition);
    require(end.offset() == 4, "the end offset 4 in " + end);
    var nodes = admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true));
    var ids = nodes.nodes().get().stream().map(Node::id).toList();
    require(admin.describeLogDirs(ids).allDescriptions().get().size() == ids.size(), "log dirs");
    var matching = new ListTransactionsOptions().filterOnTransactionalIdPattern(name + ".*");
    require(admin.listTransactions(matching).all().get().size() == 1, "one transactional id");
    var topics = admin.listConfigResources(
        Set.of(ConfigResource.Type.TOPIC), new ListConfigResourcesOptions()).all().get();
    require(topics.contains(new ConfigResource(ConfigResource.Type.TOPIC, name)), "the resource");
    var groups = admin.listGroups().all().get();
    require(groups.stream().anyMatch(each -> each.groupId().equals(name)), "the group");
    admin.describeFeatures().featureMetadata().get();
    admin.listPartitionReassignments().reassignments().get();
    admin.deleteConsumerGroups(List.of(name)).all().get();
    admin.deleteTopics(List.of(name)).all().get();
  }

  static void pattern() throws Exception {
    try (var producer = producer(); var consumer = consumer("consumer")) {
      consumer.subscribe(new SubscriptionPattern("^" + name + "-[0-9]+$"));
      for (String topic : List.of(name + "-other", name + "-1", name + "-2")) {
        create(topic);
        producer.send(new ProducerRecord<>(topic, topic)).get();
        if (!topic.endsWith("other")) expect(consumer, topic);
      }
    }
  }

  static void queue(long lockMs) throws Exception {
    create(name);
    var group = new ConfigResource(ConfigResource.Type.GROUP, name);
    var earliest = new ConfigEntry("share.auto.offset.reset", "earliest");
    var change = new AlterConfigOp(earliest, AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(group, List.of(change))).all().get();
    await(() -> admin.describeConfigs(List.of(group)).all().get().get(group)
        .get(earliest.name()).value().equals("earliest"));
    var input = new Thread(() -> {
      try (var producer = producer()) {
        new BufferedReader(new InputStreamReader(System.in)).lines()
            .forEach(line -> producer.send(new ProducerRecord<>(name, line, line)));
      }
    });
    input.start();
    var config = config("group.id", name, "share.acknowledgement.mode", "explicit");
    try (var consumer =
        new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(name));
      var renewedSince = new HashMap<String, Long>();
      while (input.isAlive()) work(consumer, lockMs, renewedSince);
    }
  }

  // A record whose lock is renewed comes back from the next poll.
  static void work(ShareConsumer<String, String> consumer, long lockMs,
      Map<String, Long> renewedSince) throws Exception {
    var finished = new ArrayList<ConsumerRecord<String, String>>();
    for (var record : consumer.poll(POLL)) {
      int count = record.deliveryCount().orElseThrow();
      String delivery = record.value() + " " + count, action = record.value().split("-")[0];
      if (!renewedSince.containsKey(delivery)) System.out.println("got " + delivery);
      var type = AcknowledgeType.ACCEPT;
      if (action.equals("reject")) type = AcknowledgeType.REJECT;
      if (action.equals("release") || action.equals("retry") && count == 1) {
        type = AcknowledgeType.RELEASE;
      }
      if (action.equals("expire") && count == 1) Thread.sleep(lockMs * 3 / 2);
      if (action.equals("renew")) {
        long since = renewedSince.computeIfAbsent(delivery, key -> System.nanoTime());
        if (System.nanoTime() - since < 2_000_000 * lockMs) type = AcknowledgeType.RENEW;
        Thread.sleep(lockMs / 10);
      }
      consumer.acknowledge(record, type);
      if (type == AcknowledgeType.ACCEPT || type == AcknowledgeType.REJECT) finished.add(record);
    }
    consumer.commitSync().forEach((partition, error) -> {
      for (var record : finished) {
        if (record.partition() != partition.partition()) continue;
        System.out.println((error.isEmpty() ? "confirmed " : "failed ") + record.value());
      }
    });
  }
}
