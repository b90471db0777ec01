/** Appends each payload to a logbook as one entry. A record that comes again is stored again. */
import type {
  Failure,
  SinkDriver,
} from "../../../lib/connectors/shared/contract/contract.ts";
import {
  encodingFault,
  failureAt,
} from "../../../lib/connectors/shared/sink/write_encoded.ts";
import { requireValue } from "../../../lib/core/records/tombstone.ts";
import { check, LogbookClient } from "./client.ts";
import type { LogbookOptions } from "./definition.ts";

const utf8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export const driver: SinkDriver<LogbookOptions> = {
  check,
  open: (options) => {
    const client = new LogbookClient(options);
    return {
      async write(batch, call) {
        const entries: string[] = [], refused: Failure[] = [];
        for (let i = 0; i < batch.count; i++) {
          try {
            requireValue(batch, i);
            entries.push(utf8.decode(batch.payload(i)));
          } catch (error) {
            refused.push(failureAt(i, encodingFault(error)));
          }
        }
        await client.append(entries, call);
        return refused;
      },
      close: () => client[Symbol.dispose](),
    };
  },
};
