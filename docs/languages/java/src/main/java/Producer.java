import conveyor.source.*;
import io.grpc.Channel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Pushes each line of its input as a fresh event. Several copies can run at once. Arguments:
 * 127.0.0.1:50051 people
 */
public class Producer {
  private static final Set<Code> TEMPORARY =
      Set.of(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.FAILED_PRECONDITION);

  /** Returns when the event is settled. Each attempt has the same key. */
  static void push(Channel channel, String sourceId, String text) throws InterruptedException {
    var event = FreshEvent.newBuilder().setText(text).setIdempotencyKey(UUID.randomUUID().toString());
    var request = PushEventsRequest.newBuilder().setSourceId(sourceId).addEvents(event).build();
    var router = SourceRouterGrpc.newBlockingStub(channel);
    while (true) {
      try {
        router.withDeadlineAfter(30, TimeUnit.SECONDS).push(request);
        return;
      } catch (StatusRuntimeException error) {
        if (!TEMPORARY.contains(error.getStatus().getCode())) throw error;
        System.err.println("pushing again: " + error.getMessage());
        Thread.sleep(1000);
      }
    }
  }

  public static void main(String[] args) throws Exception {
    var channel = ManagedChannelBuilder.forTarget(args[0]).usePlaintext().build();
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = lines.readLine()) != null; ) {
      push(channel, args[1], line);
    }
    channel.shutdown();
  }
}
