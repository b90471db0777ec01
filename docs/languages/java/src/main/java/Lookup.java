import com.google.protobuf.ByteString;
import conveyor.lookup.*;
import io.grpc.stub.StreamObserver;
import java.util.Map;

/** Finds advice for the weather of a record. Argument: 127.0.0.1:50062 */
public class Lookup extends LookupServiceGrpc.LookupServiceImplBase {
  private static final Map<String, String> ADVICE = Map.of("rain", "take an umbrella", "snow", "wear boots");

  @Override
  public void batchLookup(BatchLookupRequest request, StreamObserver<BatchLookupResponse> answer) {
    var response = BatchLookupResponse.newBuilder();
    for (var record : request.getRecordsList()) {
      var key = request.getKeyFieldsList().stream().map(field -> record.getMetadataOrDefault(field, ""));
      var advice = ADVICE.get(String.join("/", key.toList()));
      var result = response.addResultsBuilder().setOriginalId(record.getId());
      if (advice == null) {
        result.setStatus(LookupStatus.LOOKUP_STATUS_NOT_FOUND);
      } else {
        result.setStatus(LookupStatus.LOOKUP_STATUS_FOUND);
        result.putLookupData("advice", ByteString.copyFromUtf8(advice));
      }
    }
    answer.onNext(response.build());
    answer.onCompleted();
  }

  public static void main(String[] args) throws Exception {
    Access.serverAt(args[0])
        // By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
        .maxInboundMessageSize(64 << 20)
        .addService(new Lookup())
        .build()
        .start()
        .awaitTermination();
  }
}
