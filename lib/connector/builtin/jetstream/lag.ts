/** The lag of a buffer. The reader deletes what is settled, so all messages of its partitions count. */
import type { Redialer } from "../../connection/redialer.ts";
import type { StageName } from "../../contract.ts";
import type { LagMeter } from "../../lag.ts";
import { type Nats, unlessMissing } from "../nats/connection.ts";
import type { BufferOptions } from "./definition.ts";
import { subjectOf } from "./messages.ts";

export function bufferLag(
  connection: Redialer<Nats>,
  { stream }: BufferOptions,
  { stageId }: StageName,
): LagMeter {
  const subjects_filter = subjectOf(stream, stageId, 0).replace(/0$/, "*");
  return {
    unit: "batches",
    async measure(cursors) {
      const info = await connection.use(({ manager }) =>
        unlessMissing(manager.streams.info(stream, { subjects_filter }))
      );
      const { subjects = {}, last_seq: end = 0 } = info?.state ?? {};
      let amount = 0;
      for (const partition of cursors.keys()) {
        amount += subjects[subjectOf(stream, stageId, partition)] ?? 0;
      }
      return { amount, end };
    },
  };
}
