// The driver for KafkaJS. ../driver.py describes its commands.
const { Kafka } = require("kafkajs");

const producers = {};
const transactions = {};
const partitioned = {}; // Each attempt of a send partitions its two messages again.
console.info = console.log = console.error; // Standard output is reserved for responses.

async function run(key, command, number) {
  const name = key.split("/")[0];
  const requestTimeout = Number(process.argv[4]);
  const config = { clientId: name, brokers: [process.argv[3]], requestTimeout };
  switch (command) {
    case "init": // KafkaJS gets its producer id with the first transaction.
      producers[key] = new Kafka(config).producer({
        transactionalId: name,
        idempotent: true,
        maxInFlightRequests: 1,
        createPartitioner: () => ({ message }) => {
          partitioned[key]++;
          return message.partition;
        },
      });
      return producers[key].connect();
    case "init-one-retry":
      producers[key] = new Kafka(config)
        .producer({ transactionalId: name, idempotent: true, retry: { retries: 1 } });
      return producers[key].connect();
    case "idempotent":
      producers[key] = new Kafka(config).producer({ idempotent: true, retry: { retries: 1 } });
      return producers[key].connect();
    case "begin":
      transactions[key] = await producers[key].transaction();
      return;
    case "send":
      return (transactions[key] ?? producers[key]).send({
        topic: name,
        messages: [0, 1].map((partition) => ({ partition, value: number })),
      });
    case "send-once":
      partitioned[key] = 0;
      await run(key, "send", number);
      if (partitioned[key] !== 2) throw new Error("The send was retried");
      return;
    case "offsets":
      return transactions[key].sendOffsets({
        consumerGroupId: name,
        topics: [{ topic: name, partitions: [{ partition: 0, offset: number }] }],
      });
    default:
      return transactions[key][command]();
  }
}

require("readline").createInterface({ input: process.stdin })
  .on("close", () => process.exit())
  .on("line", async (line) => {
    const [key, command, number] = line.split(" ");
    const response = await run(key, command, number).then(() => "ok", String);
    process.stdout.write(`${key} ${response}\n`);
  });
