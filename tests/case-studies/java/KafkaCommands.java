import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs commands from stdin with Kafka's own clients. The second word of each is the address of a broker. */
public class KafkaCommands {
  public static void main(String[] args) throws Exception {
    var in = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = in.readLine()) != null; ) {
      String[] words = line.split(" ");
      Map<String, Object> config = Map.of("bootstrap.servers", words[1]);
      var rest = List.of(words).subList(3, words.length);
      Object reply = switch (words[0]) {
        case "create" -> create(config, words[2], rest);
        case "produce" -> produce(config, words[2], rest);
        case "consume" -> consume(config, words[2], Integer.parseInt(words[3]));
        case "leader-and-isr" -> leaderAndIsr(words[1], Integer.parseInt(words[2]), Integer.parseInt(words[3]));
        default -> throw new IllegalArgumentException("unknown command: " + line);
      };
      System.out.println("> " + reply);
    }
  }

  /** Each element of `replicas` lists the brokers of a partition, such as "1,2,3". */
  static String create(Map<String, Object> config, String topic, List<String> replicas) throws Exception {
    var assignment = new HashMap<Integer, List<Integer>>();
    for (String ids : replicas) {
      assignment.put(assignment.size(), Arrays.stream(ids.split(",")).map(Integer::valueOf).toList());
    }
    try (var admin = Admin.create(config)) {
      admin.createTopics(List.of(new NewTopic(topic, assignment))).all().get();
    }
    return "created";
  }

  /** Sends one message to each partition, and waits until all in-sync replicas have it. */
  static String produce(Map<String, Object> config, String topic, List<String> messages) throws Exception {
    try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
      for (int partition = 0; partition < messages.size(); partition++) {
        producer.send(new ProducerRecord<>(topic, partition, null, messages.get(partition))).get();
      }
    }
    return "acknowledged";
  }

  /** Reads from the start until it has as many messages as there are partitions. */
  static String consume(Map<String, Object> config, String topic, int partitionCount) {
    var partitions = new ArrayList<TopicPartition>();
    while (partitions.size() < partitionCount) partitions.add(new TopicPartition(topic, partitions.size()));
    var messages = new TreeSet<String>();
    try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      while (messages.size() < partitionCount) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) messages.add(record.value());
      }
    }
    return String.join(", ", messages);
  }

  /** Sends a controller's request, without any partitions, and returns the broker's error code. */
  static Object leaderAndIsr(String address, int controllerId, int controllerEpoch) throws Exception {
    short version = ApiKeys.LEADER_AND_ISR.latestVersion();
    long brokerEpoch = AbstractControlRequest.UNKNOWN_BROKER_EPOCH;
    var request = new LeaderAndIsrRequest.Builder(
        version, controllerId, controllerEpoch, brokerEpoch, List.of(), Map.of(), List.of()).build();
    var header = new RequestHeader(ApiKeys.LEADER_AND_ISR, version, "zombie", 1);
    ByteBuffer bytes = request.serializeWithHeader(header);
    String[] hostAndPort = address.split(":");
    try (var socket = new Socket(hostAndPort[0], Integer.parseInt(hostAndPort[1]))) {
      var out = new DataOutputStream(socket.getOutputStream());
      out.writeInt(bytes.remaining());
      out.write(bytes.array(), bytes.position(), bytes.remaining());
      var in = new DataInputStream(socket.getInputStream());
      var response = AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
      return ((LeaderAndIsrResponse) response).error();
    }
  }
}
