/** What the engine and the target know about their stage. A session lasts as long as one connection. */
import { Pulse } from "../connector/connection/pulse.ts";
import type { StageContext } from "../connector/contract.ts";
import type { SourceTable } from "../data/table_change.ts";
import type { RowReader } from "./changes/rows.ts";
import { History } from "./history.ts";
import type { MirrorOptions } from "./options.ts";
import { fullIdentityAdvice, tableLabel } from "./stops.ts";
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
  /** The tables that `warnOfFields` has named. */
  readonly #warned = new Set<string>();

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

  /** Only the author of a function knows which values a field depends on. Warns once for each table. */
  warnOfFields(table: SourceTable, { names, firstField }: RowReader): void {
    const label = tableLabel(table);
    if (this.#warned.has(label)) return;
    this.#warned.add(label);
    const fields = names.slice(firstField).join(", ");
    this.stage.log.warn(
      `An update of table ${label} omits an unchanged large value, so no function could use it for: ${fields}. ` +
        "A field that the function has not set keeps its old value, and a field that it has set is written. " +
        `To give functions whole rows, run ${fullIdentityAdvice(table)}`,
    );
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
