/** Sends each record, or each batch, as one request. */
import { Buffer } from "node:buffer";
import type { Record } from "../../../../proto/messages/common.ts";
import { Code } from "../../../base/errors.ts";
import type { OpenSink, SinkDriver } from "../../record_contract.ts";
import { digest } from "../../parts/digest.ts";
import { mediaTypes } from "../../../formats/format.ts";
import { joinRows, rowWriter } from "../../../formats/row_writer.ts";
import { type Deadline, deadlineOf, sendEach } from "../sink_requests.ts";
import { writeEncoded } from "../write_encoded.ts";
import { answerError } from "../../parts/http_answer.ts";
import { HttpClient } from "../../parts/http_client.ts";
import type { HttpSinkOptions } from "./definition.ts";

export const driver: SinkDriver<HttpSinkOptions> = {
  open(options) {
    const client = new HttpClient(options);
    return { writeBatch: writer(client, options), close: () => client.close() };
  },
};

function writer(
  client: HttpClient,
  options: HttpSinkOptions,
): OpenSink["writeBatch"] {
  const { format, method, concurrency } = options;
  const url = new URL(options.url);
  const type = format === "raw" || format === "json"
    ? "application/json"
    : `${mediaTypes[format]}; charset=utf-8`;
  const send = async (
    body: Uint8Array,
    records: readonly Record[],
    deadline: Deadline,
  ): Promise<void> => {
    const key = digest(records.map(({ id }) => id!.idempotencyKey));
    const headers = { "content-type": type, "idempotency-key": key };
    const answer = await client.send(url, {
      method,
      headers,
      body,
      ...deadline,
    });
    if (options.dead_letter_statuses.includes(answer.status)) {
      throw answerError(answer, Code.InvalidArgument);
    }
    if (!answer.ok) throw answerError(answer);
  };
  if (format === "raw") {
    return (records, context) =>
      sendEach(
        records,
        context,
        concurrency,
        (record, deadline) => send(record.payload, [record], deadline),
      );
  }
  const { head, row } = rowWriter(
    format === "json" ? "jsonl" : format,
    options,
  );
  return (records, context) =>
    writeEncoded(records, row, (rows, encoded) => {
      const body = format === "json" ? jsonArray(rows) : joinRows(rows, head);
      return send(body, encoded, deadlineOf(context));
    });
}

function jsonArray(rows: readonly Uint8Array[]): Uint8Array {
  const lines = new TextDecoder().decode(joinRows(rows)).trimEnd();
  return Buffer.from(`[${lines.replaceAll("\n", ",")}]`);
}
