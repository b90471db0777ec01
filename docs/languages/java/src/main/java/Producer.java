import com.google.protobuf.ByteString;
import conveyor.common.ProducerTraits;
import conveyor.common.RecordId;
import conveyor.source.*;
import io.grpc.Channel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Pushes each line of its input as a fresh event. Several copies can run at once. Arguments:
 * 127.0.0.1:50051 people
 */
public class Producer {
  private final Channel channel;
  private final String sourceId;
  private final String producerId = UUID.randomUUID().toString();
  private final int partition = (1 << 30) + new SecureRandom().nextInt(1 << 30);
  private final AtomicLong count = new AtomicLong(); // only pairs a record with its ack

  Producer(Channel channel, String sourceId) {
    this.channel = channel;
    this.sourceId = sourceId;
  }

  /** Returns when the event is settled. Each attempt has the same key. */
  void push(ByteString payload) throws InterruptedException {
    var id =
        RecordId.newBuilder()
            .setSourceId(sourceId)
            .setPartition(partition)
            .setSequenceNumber(count.incrementAndGet())
            .setIdempotencyKey(ByteString.copyFromUtf8(UUID.randomUUID().toString()));
    var request =
        PushRequest.newBuilder()
            .setProducerId(producerId)
            .setTraits(ProducerTraits.newBuilder().setFreshPartition(partition));
    request.getBatchBuilder().addRecordsBuilder().setId(id).setPayload(payload);
    while (!send(request.build())) Thread.sleep(1000);
  }

  private boolean send(PushRequest request) throws InterruptedException {
    var stream = SourceRouterGrpc.newBlockingV2Stub(channel).pushRecords();
    boolean sent = false;
    boolean settled = false;
    try {
      for (PushResponse answer; (answer = stream.read()) != null; ) {
        if (!sent && answer.getCredits().getCredits() > 0) {
          sent = true;
          stream.write(request);
          stream.halfClose(); // the stream ends after the ack
        }
        for (var ack : answer.getAck().getRecordAcksList()) {
          settled = ack.getStatus() != AckStatus.ACK_STATUS_REJECTED;
          if (!settled) System.err.println("rejected: " + ack.getErrorMessage());
        }
      }
    } catch (StatusException error) {
      System.err.println("pushing again: " + error.getMessage());
    }
    return settled;
  }

  public static void main(String[] args) throws Exception {
    var channel = ManagedChannelBuilder.forTarget(args[0]).usePlaintext().build();
    var producer = new Producer(channel, args[1]);
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = lines.readLine()) != null; ) {
      producer.push(ByteString.copyFromUtf8(line));
    }
    channel.shutdown();
  }
}
