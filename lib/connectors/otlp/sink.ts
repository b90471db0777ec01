/** Sends records as OTLP requests. */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { SinkDriver, WriteCall } from "../shared/contract/contract.ts";
import { sendEach } from "../shared/http/send_each.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import { asRefusal, failureAt } from "../shared/sink/write_encoded.ts";
import { type BatchRequest, requestsOf } from "./batch_requests.ts";
import { brokenTextWarning } from "./broken_text.ts";
import type { OtlpSinkOptions } from "./definition.ts";
import { grpcExporter } from "./grpc_exporter.ts";
import { httpExporter } from "./http_exporter.ts";
import { countItems, type Exporter } from "./protocol.ts";

export const driver: SinkDriver<OtlpSinkOptions> = {
  async check(options) {
    const exporter = await exporterOf(options);
    await exporter.check().finally(() => exporter.close());
    return [];
  },
  async open(options, { log }) {
    const { origin } = new URL(options.url);
    const exporter = await exporterOf(options);
    const note = brokenTextWarning(log);
    let lastWarning = "";
    const send = async (
      { indexes, make }: BatchRequest,
      call: WriteCall,
    ): Promise<void> => {
      const { signal, bytes } = make();
      // Many servers answer Internal to malformed bytes, which would look like an outage.
      const items = countItems(signal, bytes);
      const { rejected, message } = await exporter.send(signal, bytes, call)
        .catch((error) => {
          if (indexes.length === 1) throw error;
          // The router halves the batch to find the refused record.
          throw new ConveyorError(unknownFault, asRefusal(error).message);
        });
      // OTLP forbids a retry after a partial success, and does not say which items were rejected.
      if (rejected > 0) {
        throw new ConveyorError(
          Code.InvalidArgument,
          `${origin} rejected ${rejected} of ${items} items: ${message}`,
        );
      }
      if (message === "" || message === lastWarning) return;
      lastWarning = message;
      log.warn("Request accepted with a warning", { warning: message });
    };
    return {
      async write(batch, call) {
        const { list, refusals } = requestsOf(batch, options.signal, note);
        const failures = await sendEach(
          { count: list.length },
          call,
          options.concurrency,
          (at) => send(list[at]!, call),
        );
        return refusals.concat(
          failures.flatMap(({ from, to, error }) =>
            list.slice(from, to).flatMap(({ indexes }) => indexes)
              .map((i) => failureAt(i, error))
          ),
        );
      },
      close: () => exporter.close(),
    };
  },
};

function exporterOf(options: OtlpSinkOptions): Exporter | Promise<Exporter> {
  return (options.protocol === "grpc" ? grpcExporter : httpExporter)(options);
}
