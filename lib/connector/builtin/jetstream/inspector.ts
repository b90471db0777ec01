/** Tells `verify` when the stages behind the buffer have settled what it held. */
import type { StageName } from "../../contract.ts";
import type { BacklogInspector, StoredCursor } from "../../inspection.ts";
import { natsConnection, unlessMissing } from "../nats/connection.ts";
import { parseCursor } from "./cursor.ts";
import type { BufferOptions } from "./definition.ts";
import { subjectOf } from "./messages.ts";

/** The buffer of a mirror has one partition. */
export function bufferInspector(
  options: BufferOptions,
  { stageId }: StageName,
  storedCursor: StoredCursor,
): BacklogInspector {
  const { stream } = options, connection = natsConnection(options);
  const last_by_subj = subjectOf(stream, stageId, 0);
  return {
    mark: async () => {
      const last = await connection.use(({ manager }) =>
        unlessMissing(manager.streams.getMessage(stream, { last_by_subj }))
      );
      return `${last?.seq ?? 0}`;
    },
    backlog: async (mark) => {
      const progress = await storedCursor() ?? "";
      const { sequence = 0, left = 0 } = parseCursor(progress) ?? {};
      return (left > 0 ? sequence - 1 : sequence) >= Number(mark)
        ? undefined
        : { waitsFor: "the records in the buffer", progress };
    },
    close: () => connection.close(),
  };
}
