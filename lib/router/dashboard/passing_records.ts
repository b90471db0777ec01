/** Sends a browser the sample of a stage's records that `tail` prints, as server-sent events. */
import type { TailResponse } from "../../../proto/messages/tail.ts";
import { recordTailService } from "../../../proto/services.ts";
import { messageOf } from "../../base/errors.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import { shownBytes } from "./cluster_letters.ts";
import type { OwnRouter } from "./processes.ts";
import type { Query } from "./query.ts";
import type { PassingRecords } from "./types.ts";

/** Passing records that each router sends to a browser in a second. It skips the others. */
const passingPerSecond = 5;

const { response } = recordTailService.methods.tail;

/** The stream ends before the first event for which `mayRead` returns false. */
export function passingRecords(
  { tails }: OwnRouter,
  query: Query,
  context: CallContext,
  mayRead: () => boolean,
): ReadableStream<Uint8Array> {
  const left = new AbortController();
  const answers = tails.tail(
    {
      where: "",
      pipelineId: query.text("pipeline"),
      stageId: query.text("stage"),
      recordsPerSecond: passingPerSecond,
      thisRouterOnly: false,
    },
    { ...context, signal: AbortSignal.any([context.signal, left.signal]) },
  );
  const cancel = async (): Promise<void> => {
    // A tail that waits for a record returns only after its signal.
    left.abort();
    await answers.return(undefined);
  };
  return new ReadableStream({
    cancel,
    pull: async (events) => {
      const event = await answers.next().then(
        ({ done, value }) => done ? undefined : eventOf(response.decode(value)),
        (error): PassingRecords => ({ records: [], error: messageOf(error) }),
      );
      if (left.signal.aborted) return;
      if (event && mayRead()) {
        const text = JSON.stringify(event);
        return events.enqueue(new TextEncoder().encode(`data: ${text}\n\n`));
      }
      events.close();
      await cancel();
    },
  });
}

function eventOf({ nodeId, records, error }: TailResponse): PassingRecords {
  return {
    records: records.map(({ record, wholeBytes }) => {
      const { id, payload } = record!;
      return {
        id: `${id?.sourceId}:${id?.partition}:${id?.sequenceNumber}`,
        payload: shownBytes(payload, { size: wholeBytes || payload.length }),
      };
    }),
    error: error && `Records of router ${nodeId} are missing: ${error}`,
  };
}
