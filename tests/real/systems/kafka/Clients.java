// Kafka's Java clients behind a line protocol: commands on stdin, each in a thread, and events on stdout.
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.serialization.*;

public class Clients {
    static String servers;
    static Admin admin;
    static final Set<String> closing = ConcurrentHashMap.newKeySet();
    static final Map<String, KafkaProducer<byte[], byte[]>> producers = new ConcurrentHashMap<>();

    static void say(String kind, String name, Object value) {
        String line = System.currentTimeMillis() / 1e3 + " " + kind + " " + name + " " + value;
        System.out.println(line.replace('\n', ' '));
    }

    static Map<String, Object> settings(String[] words) {
        Map<String, Object> found = new HashMap<>(
                Map.of("bootstrap.servers", servers, "client.id", words[1], "enable.metrics.push", false));
        for (String word : words)
            if (word.contains("="))
                found.put(word.split("=")[0], word.split("=")[1]);
        return found;
    }

    static KafkaConsumer<byte[], byte[]> consumer(String[] w) {
        return new KafkaConsumer<>(settings(w), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    // topic NAME PARTITIONS MIN_INSYNC [REPLICAS]: with the replicas where the model has them
    static void topic(String[] w) throws Exception {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        int copies = w.length > 4 ? Integer.parseInt(w[4]) : 3;
        for (int p = 0; p < Integer.parseInt(w[2]); p++)
            replicas.put(p, List.of(p % 3, (p + 1) % 3, (p + 2) % 3).subList(0, copies));
        var topic = new NewTopic(w[1], replicas).configs(Map.of("min.insync.replicas", w[3]));
        admin.createTopics(List.of(topic)).all().get();
    }

    // connect TOPIC settings: a producer that knows the leaders
    static void connect(String[] w) {
        producers.put(
                w[1], new KafkaProducer<>(settings(w), new ByteArraySerializer(), new ByteArraySerializer()));
        producers.get(w[1]).partitionsFor(w[1]);
    }

    // prefer TOPIC: until the first replica of each partition leads it
    static void prefer(String[] w) throws Exception {
        while (!admin.describeTopics(List.of(w[1])).allTopicNames().get().get(w[1]).partitions().stream()
                        .allMatch(p -> p.replicas().get(0).equals(p.leader()))) {
            admin.electLeaders(ElectionType.PREFERRED, null).partitions().get();
            Thread.sleep(500);
        }
    }

    // touch TOPIC: write to each partition, and wait until all have answered
    static void touch(String[] w) {
        var producer = producers.get(w[1]);
        for (var info : producer.partitionsFor(w[1]))
            producer.send(new ProducerRecord<>(w[1], info.partition(), null, new byte[4]));
        producer.flush();
    }

    // produce TOPIC SECONDS RATE: Poisson arrivals of numbered records with 1000 keys
    static void produce(String[] w) throws Exception {
        Random random = new Random();
        double seconds = Double.parseDouble(w[2]), rate = Double.parseDouble(w[3]);
        long start = System.nanoTime();
        try (var producer = producers.remove(w[1])) {
            int n = 0;
            for (double t = 0; (t += random.nextExponential() / rate) < seconds; n++) {
                Thread.sleep(Math.max(0, (long) (t * 1e3 - (System.nanoTime() - start) / 1e6)));
                long sent = System.nanoTime();
                int number = n;
                byte[] key = ("key" + random.nextInt(1000)).getBytes();
                var record = new ProducerRecord<>(w[1], key, ByteBuffer.allocate(1000).putInt(n).array());
                producer.send(record,
                        (where, error)
                                -> say(error == null ? "acked" : "failed", w[1],
                                        number + " " + (System.nanoTime() - sent) / 1e9));
            }
        }
    }

    // read TOPIC: all that is below the high watermarks
    static void read(String[] w) {
        try (var c = consumer(w)) {
            var parts =
                    c.partitionsFor(w[1]).stream().map(i -> new TopicPartition(w[1], i.partition())).toList();
            c.assign(parts);
            c.seekToBeginning(parts);
            var ends = c.endOffsets(parts);
            while (parts.stream().anyMatch(p -> c.position(p) < ends.get(p)))
                for (var r : c.poll(Duration.ofMillis(200)))
                    say("stored", w[1], ByteBuffer.wrap(r.value()).getInt());
        }
    }

    // consume NAME TOPIC settings: until "close NAME"; a record takes work.ms
    static void consume(String[] w) throws Exception {
        int work = Integer.parseInt((String) settings(w).getOrDefault("work.ms", "0"));
        try (var c = consumer(w)) {
            c.subscribe(List.of(w[2]), new ConsumerRebalanceListener() {
                public void onPartitionsRevoked(Collection<TopicPartition> parts) {
                    parts.forEach(p -> say("revoked", w[1], p.partition()));
                }

                public void onPartitionsAssigned(Collection<TopicPartition> parts) {
                    parts.forEach(p -> say("assigned", w[1], p.partition()));
                }
            });
            while (!closing.contains(w[1]))
                for (var r : c.poll(Duration.ofMillis(250))) {
                    Thread.sleep(work);
                    say("got", w[1], ByteBuffer.wrap(r.value()).getInt() + " " + r.timestamp() / 1e3);
                }
        }
    }

    // ready NAME: are three brokers unfenced? synced TOPIC: are all its replicas in sync?
    static boolean healthy(String[] w) {
        try {
            if (w[0].equals("ready"))
                return admin.describeCluster().nodes().get().size() == 3;
            var topic = admin.describeTopics(List.of(w[1])).allTopicNames().get().get(w[1]);
            return topic.partitions().stream().allMatch(p -> p.isr().size() == 3);
        } catch (Exception notYet) {
            return false;
        }
    }

    static void obey(String[] w) {
        try {
            switch (w[0]) {
                case "topic" -> topic(w);
                case "delete" -> admin.deleteTopics(List.of(w[1])).all().get();
                case "connect" -> connect(w);
                case "prefer" -> prefer(w);
                case "touch" -> touch(w);
                case "produce" -> produce(w);
                case "read" -> read(w);
                case "consume" -> consume(w);
                case "close" -> closing.add(w[1]);
                default -> { while (!healthy(w)) Thread.sleep(500); }
            }
            say("done-" + w[0], w[1], "ok");
        } catch (Exception error) {
            say("done-" + w[0], w[1], error);
        }
    }

    public static void main(String[] args) {
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "error");
        servers = args[0];
        admin = Admin.create(settings(new String[] {"", "admin"}));
        for (Scanner in = new Scanner(System.in); in.hasNextLine(); ) {
            String[] w = in.nextLine().split(" ");
            new Thread(() -> obey(w)).start();
        }
        System.exit(0);
    }
}
