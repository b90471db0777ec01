import com.google.protobuf.ByteString;
import conveyor.common.RecordBatch;
import conveyor.common.RecordId;
import conveyor.source.*;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Serves the lines of a file. The number of a line is its sequence number. Arguments:
 * 127.0.0.1:50060 days.jsonl
 */
public class Source extends SourceServiceGrpc.SourceServiceImplBase {
  // A batch must fit into a message, so long lines end it early.
  private static final int BATCH_BYTES = 1 << 20;

  private final Path path;

  Source(Path path) {
    this.path = path;
  }

  @Override
  public void pullRecords(PullRequest request, StreamObserver<RecordBatch> answer) {
    var stream = (ServerCallStreamObserver<RecordBatch>) answer;
    // With a handler, onNext does not throw after the router has left.
    stream.setOnCancelHandler(() -> {});
    try (var lines = Files.newBufferedReader(path)) {
      send(request, lines, stream);
      stream.onCompleted();
    } catch (IOException | InterruptedException error) {
      stream.onError(Status.UNAVAILABLE.withDescription(error.toString()).asException());
    }
  }

  private static void send(PullRequest request, BufferedReader lines, ServerCallStreamObserver<RecordBatch> stream)
      throws IOException, InterruptedException {
    // The router stores the position, and says where to go on. Java has no unsigned long.
    long start = 0;
    for (var at : request.getStartList()) {
      if (at.getPartition() == 0) start = at.getNextSequence();
    }
    int size = request.getMaxBatchRecords() > 0 ? Math.min(request.getMaxBatchRecords(), 100) : 100;
    var batch = RecordBatch.newBuilder();
    long batchBytes = 0;
    long number = 0;
    for (String line; !stream.isCancelled() && (line = lines.readLine()) != null; ) {
      if (Long.compareUnsigned(++number, start) < 0) continue;
      var payload = ByteString.copyFromUtf8(line);
      boolean isFull = batch.getRecordsCount() == size || batchBytes + payload.size() > BATCH_BYTES;
      if (batch.getRecordsCount() > 0 && isFull) {
        // onNext never blocks. Without this wait, a slow pipeline would fill the memory.
        while (!stream.isReady() && !stream.isCancelled()) Thread.sleep(10);
        stream.onNext(batch.build());
        batch.clear();
        batchBytes = 0;
      }
      batch
          .addRecordsBuilder()
          .setId(RecordId.newBuilder().setSourceId(request.getSourceId()).setSequenceNumber(number))
          .setPayload(payload);
      batchBytes += payload.size();
    }
    if (batch.getRecordsCount() > 0) stream.onNext(batch.build());
  }

  public static void main(String[] args) throws Exception {
    Access.serverAt(args[0])
        .addService(new Source(Path.of(args[1])))
        .build()
        .start()
        .awaitTermination();
  }
}
