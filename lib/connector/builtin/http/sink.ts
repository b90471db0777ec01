/** Sends each record, or each batch, as one request. */
import { Code } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { mediaTypes } from "../../../formats/format.ts";
import { rowWriter, withHead } from "../../../formats/row_writer.ts";
import type { SinkDriver, WriteCall, Writer } from "../../contract.ts";
import { digest } from "../../parts/digest.ts";
import { answerError } from "../../parts/http_answer.ts";
import { HttpClient } from "../../parts/http_client.ts";
import { sendEach } from "../../parts/send_each.ts";
import { repeatingBeforeHalving } from "../../parts/unknown_fault.ts";
import { type Encoded, writeEncoded } from "../../parts/write_encoded.ts";
import { hasSchema } from "../../schemas/options.ts";
import type { HttpSinkOptions } from "./definition.ts";

export const driver: SinkDriver<HttpSinkOptions> = {
  open(options, { log }) {
    const client = new HttpClient(options, options.compression);
    return { write: writer(client, options, log), close: () => client.close() };
  },
};

function writer(
  client: HttpClient,
  options: HttpSinkOptions,
  log: Log,
): Writer["write"] {
  const { format, method, concurrency } = options;
  const url = new URL(options.url);
  const type = hasSchema(options)
    ? "application/octet-stream"
    : format === "raw" || format === "json"
    ? "application/json"
    : `${mediaTypes[format]}; charset=utf-8`;
  const send = async (
    body: Uint8Array,
    keys: readonly Uint8Array[],
    call: WriteCall,
  ): Promise<void> => {
    const headers = { "content-type": type, "idempotency-key": digest(keys) };
    const answer = await client.send(url, {
      method,
      headers,
      body,
      needsOnlyStatus: true,
      ...call,
    });
    if (options.dead_letter_statuses.includes(answer.status)) {
      throw answerError(answer, Code.InvalidArgument);
    }
    // A gateway got no answer. The server may be down, or too slow for this request, or crash at it.
    if (answer.status === 502 || answer.status === 504) {
      throw answerError(answer, Code.DeadlineExceeded);
    }
    if (!answer.ok) throw answerError(answer);
  };
  if (format === "raw") {
    return (batch, call) =>
      sendEach(
        batch,
        call,
        concurrency,
        (i) => send(batch.payload(i), [batch.idempotencyKey(i)], call),
      );
  }
  const { head, row } = rowWriter(
    format === "json" ? "jsonl" : format,
    options,
    log,
  );
  return repeatingBeforeHalving((batch, call) =>
    writeEncoded(batch, row, (rows) => {
      const body = format === "json"
        ? jsonArray(rows)
        : withHead(head, rows.bytes);
      return send(body, rows.indexes.map((i) => batch.idempotencyKey(i)), call);
    })
  );
}

/** Each line end becomes a comma, and the last one the closing bracket. */
function jsonArray({ bytes, ends }: Encoded): Uint8Array {
  const array = withHead(Uint8Array.of(0x5b), bytes);
  for (const end of ends) array[end] = 0x2c;
  array[bytes.length] = 0x5d;
  return array;
}
