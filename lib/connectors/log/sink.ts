/** Writes one line for each record to the log of the router. */
import type { SinkDriver } from "../shared/contract/contract.ts";
import type { LogOptions } from "./definition.ts";

const decoder = new TextDecoder();

export const driver: SinkDriver<LogOptions> = {
  open: ({ level, max_bytes: bytesMax }, { log }) => {
    const shown = (bytes: Uint8Array): string =>
      decoder.decode(bytes.subarray(0, bytesMax)) +
      (bytes.length > bytesMax ? `… (${bytes.length} bytes)` : "");
    return {
      write: (batch) => {
        for (let i = 0; i < batch.count; i++) {
          const { id, recordType, key, payload } = batch.record(i);
          log[level]("Record", {
            id: `${id!.sourceId}:${id!.partition}:${id!.sequenceNumber}`,
            ...recordType !== "" && { type: recordType },
            ...key.length > 0 && { key: shown(key) },
            payload: shown(payload),
          });
        }
        return Promise.resolve([]);
      },
    };
  },
};
