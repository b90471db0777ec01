import com.google.gson.Gson;
import conveyor.sink.*;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/** Appends each record to a file, as a line of JSON. Arguments: 127.0.0.1:50063 wet.jsonl */
public class Sink extends SinkServiceGrpc.SinkServiceImplBase {
  private final Gson gson = new Gson();
  private final RandomAccessFile file;

  Sink(String path) throws IOException {
    file = new RandomAccessFile(path, "rw");
    // A crash can leave half a line. The router sends its record again.
    for (long end = file.length(); end > 0; file.setLength(--end)) {
      file.seek(end - 1);
      if (file.read() == '\n') break;
    }
  }

  @Override
  public synchronized void writeBatch(WriteBatchRequest request, StreamObserver<WriteBatchResponse> answer) {
    var response =
        WriteBatchResponse.newBuilder()
            .setBatchId(request.getBatch().getBatchId())
            .setStatus(WriteStatus.WRITE_STATUS_SUCCESS);
    var lines = new StringBuilder();
    for (var record : request.getBatch().getRecordsList()) {
      var line = Map.of("metadata", record.getMetadataMap(), "payload", record.getPayload().toStringUtf8());
      lines.append(gson.toJson(line)).append('\n');
      response.addResultsBuilder().setRecordId(record.getId()).setSuccess(true);
    }
    try {
      // The answer acks the records at their source, so they must be on disk first.
      file.write(lines.toString().getBytes(StandardCharsets.UTF_8));
      file.getFD().sync();
      answer.onNext(response.build());
      answer.onCompleted();
    } catch (IOException error) {
      answer.onError(Status.UNAVAILABLE.withDescription(error.toString()).asException());
    }
  }

  public static void main(String[] args) throws Exception {
    Access.serverAt(args[0])
        // By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
        .maxInboundMessageSize(64 << 20)
        .addService(new Sink(args[1]))
        .build()
        .start()
        .awaitTermination();
  }
}
