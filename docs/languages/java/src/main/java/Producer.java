import conveyor.source.*;
import io.grpc.ManagedChannel;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Pushes each line of its input as a fresh event. Several copies can run at once. Arguments:
 * 10.0.0.1:50051,10.0.0.2:50051 people
 */
public class Producer {
  private static final Set<Code> TEMPORARY =
      Set.of(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.FAILED_PRECONDITION);

  /** A dead machine closes no connection. Only a ping without an answer shows that it is gone. */
  static ManagedChannel connect(String address) {
    return NettyChannelBuilder.forTarget(address)
        .usePlaintext()
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, 10_000)
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(10, TimeUnit.SECONDS)
        .build();
  }

  /** Returns when the event is settled. Each attempt has the same key. */
  static void push(Queue<ManagedChannel> routers, String sourceId, String text)
      throws InterruptedException {
    var event = FreshEvent.newBuilder().setText(text).setIdempotencyKey(UUID.randomUUID().toString());
    var request = PushEventsRequest.newBuilder().setSourceId(sourceId).addEvents(event).build();
    while (true) {
      var router = SourceRouterGrpc.newBlockingStub(routers.element());
      try {
        router.withDeadlineAfter(30, TimeUnit.SECONDS).push(request);
        return;
      } catch (StatusRuntimeException error) {
        if (!TEMPORARY.contains(error.getStatus().getCode())) throw error;
        // After a timeout, the router still has the event, and joins the next attempt to it.
        if (error.getStatus().getCode() == Code.UNAVAILABLE) routers.add(routers.remove());
        System.err.println("pushing again: " + error.getMessage());
        Thread.sleep(1000);
      }
    }
  }

  public static void main(String[] args) throws Exception {
    var routers = new ArrayDeque<ManagedChannel>();
    for (var address : args[0].split(",")) routers.add(connect(address));
    var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = lines.readLine()) != null; ) {
      push(routers, args[1], line);
    }
    routers.forEach(ManagedChannel::shutdown);
  }
}
