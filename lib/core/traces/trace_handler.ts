/** RecordTraces for one process: finds a record in its flow, and in its dead letters if it stores some. */
import {
  RecordState,
  type RecordTracesMethods,
} from "../../../proto/messages/trace.ts";
import { requiredString } from "../../base/options.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { CallContext, Handlers } from "../net/rpc/handler.ts";
import type { KvDeadLetters } from "../dead_letters/kv_dead_letters.ts";
import { lettersOf } from "../dead_letters/letter_search.ts";
import type { Places } from "../flow/admission/record_places.ts";
import type { Flow } from "../flow/front/flow.ts";
import type { RecordName } from "../flow/traces/sighting.ts";

export class TraceHandler implements Handlers<RecordTracesMethods> {
  readonly #process: string;
  readonly #flow: Pick<Flow, "find">;
  readonly #letters: KvDeadLetters | undefined;

  /** `process` is the name in answers: "router 2". */
  constructor(
    process: string,
    flow: Pick<Flow, "find">,
    letters?: KvDeadLetters,
  ) {
    this.#process = process;
    this.#flow = flow;
    this.#letters = letters;
  }

  async traceRecord(
    name: RecordName,
    { signal }: CallContext,
  ): Promise<{ readonly places: Places }> {
    requiredString("source_id", name.sourceId);
    // The flow is first. If the record is settled there, its dead letters are stored already.
    const inFlow = this.#flow.find(name);
    const letters = this.#letters
      ? await lettersOf(name, this.#letters, signal)
      : [];
    const stored = letters.map((letter) => ({
      state: RecordState.DeadLetter,
      pipelineId: letter.pipelineId,
      stageId: letter.stageId,
      since: timestampOf(letter.lastFailureMs),
      attempts: letter.attempts,
      reason: letter.errorCode,
      deadLetterId: letter.id,
    }));
    const process = this.#process;
    return {
      places: [...inFlow, ...stored].map((place) => ({ ...place, process })),
    };
  }
}
