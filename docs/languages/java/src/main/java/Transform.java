import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import conveyor.common.Record;
import conveyor.transform.*;
import io.grpc.stub.StreamObserver;

/** Keeps the wet days, and adds their temperature in Fahrenheit. Argument: 127.0.0.1:50061 */
public class Transform extends TransformServiceGrpc.TransformServiceImplBase {
  private static TransformResult.Builder change(Record record) {
    var day = JsonParser.parseString(record.getPayload().toStringUtf8()).getAsJsonObject();
    var result = TransformResult.newBuilder();
    if (day.get("precipitation").getAsDouble() <= 0) {
      return result.setStatus(TransformStatus.TRANSFORM_STATUS_FILTERED);
    }
    day.addProperty("fahrenheit", day.get("temp_max").getAsDouble() * 9 / 5 + 32);
    // With toBuilder(), the changed record keeps its id, its key and its cells.
    var changed =
        record.toBuilder()
            .setPayload(ByteString.copyFromUtf8(day.toString()))
            .putMetadata("weather", day.get("weather").getAsString());
    return result.setStatus(TransformStatus.TRANSFORM_STATUS_SUCCESS).addOutputRecords(changed);
  }

  @Override
  public void processBatch(ProcessBatchRequest request, StreamObserver<ProcessBatchResponse> answer) {
    var response = ProcessBatchResponse.newBuilder().setBatchId(request.getInputBatch().getBatchId());
    for (var record : request.getInputBatch().getRecordsList()) {
      TransformResult.Builder result;
      try {
        result = change(record);
      } catch (RuntimeException error) {
        // No retry can help, so the record becomes a dead letter at once.
        result =
            TransformResult.newBuilder()
                .setStatus(TransformStatus.TRANSFORM_STATUS_ERROR)
                .setErrorMessage("not a day: " + error.getMessage())
                .setRecordAtFault(true);
      }
      response.addResults(result.setOriginalId(record.getId()));
    }
    answer.onNext(response.build());
    answer.onCompleted();
  }

  public static void main(String[] args) throws Exception {
    Access.serverAt(args[0])
        // By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
        .maxInboundMessageSize(64 << 20)
        .addService(new Transform())
        .build()
        .start()
        .awaitTermination();
  }
}
