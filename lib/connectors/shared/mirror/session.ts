/** What the engine and the target know about their stage. A session lasts as long as one connection. */
import { Pulse } from "../connection/pulse.ts";
import type { StageContext } from "../contract/contract.ts";
import type { SourceTable } from "../../../core/records/table_change.ts";
import { History } from "./history.ts";
import type { MirrorOptions } from "./options.ts";
import { TargetLead } from "./target_lead.ts";
import { Waits } from "./waits.ts";

export class MirrorSession {
  /** `pipeline/stage`. It stays if the pipeline is deleted and applied again. */
  readonly name: string;
  readonly replacesRows: boolean;
  /** Notes each table that the engine comes to, each step that ends, and what the target adds. */
  readonly pulse: Pulse = new Pulse();
  /** The step that `takeTime` waits for. */
  longStep: string | undefined;
  /** Until this monotonic time, the engine uses no lanes. */
  inTurnUntilMs = 0;
  /** One step can contain another. */
  #longSteps = 0;

  constructor(
    { replace_rows }: MirrorOptions,
    readonly stage: StageContext,
    readonly history: History = new History(stage),
    readonly waits: Waits = new Waits(stage),
    readonly lead: TargetLead = new TargetLead(stage),
  ) {
    this.name = `${stage.pipelineId}/${stage.stageId}`;
    this.replacesRows = replace_rows;
  }

  /** Asks the source for all rows of the table. Resolves when the request is durable. */
  async requestCopy({ id, schema, name }: SourceTable): Promise<void> {
    await this.stage.feed?.recopy({ tables: [], table: { id, schema, name } });
  }

  /**
   * Waits for a step whose time grows with a table: `truncating table "t"`. Such a step goes on after the
   * timeout of its batch, and the retry waits for it.
   */
  takeTime<T>(step: string, work: Promise<T>): Promise<T> {
    this.longStep = step;
    this.#longSteps++;
    return work.finally(() => {
      this.pulse.note();
      if (--this.#longSteps === 0) this.longStep = undefined;
    });
  }
}
