/** A restore replaces the buffers of the pipelines that it keeps, and removes others. So the rules of an edit and of a deletion hold for it too. */
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import type { HostedLifecycle } from "../../../hosting/stages/hosted_lifecycle.ts";
import type { PipelinesView } from "../../../../core/cluster/state/pipelines.ts";
import { drainLoss } from "../../../../pipelines/plan/checks/buffer_checks.ts";
import type { Plan } from "../../../../pipelines/plan/plan.ts";
import { shownId } from "../../../../pipelines/plan/shown_ids.ts";
import { hostedPlans } from "../../../../pipelines/plan/stored_plan.ts";

export class RestoredBuffers {
  readonly #hosted: HostedLifecycle;
  readonly #edits: readonly { readonly before: Plan; readonly plan: Plan }[];
  /** The pipelines with a buffer that the backup lacks. */
  readonly #removed: readonly Plan[];

  constructor(
    hosted: HostedLifecycle,
    present: PipelinesView,
    restored: readonly Plan[],
  ) {
    const byId = new Map(restored.map((plan) => [plan.config.id, plan]));
    this.#hosted = hosted;
    // Nobody could drain a buffer that this version cannot read.
    const readable = hostedPlans(present.list())
      .filter(({ reading }) => reading.bufferFaults.none);
    this.#edits = readable.flatMap((before) => {
      const plan = byId.get(before.config.id);
      return plan ? { before, plan } : [];
    });
    this.#removed = readable
      .filter(({ config }) => config.buffer && !byId.has(config.id));
  }

  /** Throws FailedPrecondition if the restore could leave records in a buffer, or drain those that it keeps. */
  async require(snapshotId: string): Promise<void> {
    const reasons: string[] = [];
    for (const { before, plan } of this.#edits) {
      const name = quote(shownId(before.config));
      const faults = await this.#hosted.bufferFaults(before, plan);
      for (const fault of faults) {
        reasons.push(`The buffer of pipeline ${name} ${fault.description}`);
      }
      if (faults.length > 0) continue;
      const kept = await this.#hosted.drainedRecords(before, plan);
      if (kept === undefined) continue;
      reasons.push(
        `The snapshot sets "drain" in pipeline ${name}, and ${
          drainLoss(kept)
        }. To confirm, first apply the pipeline with "drain: true" and --yes`,
      );
    }
    for (const plan of this.#removed) {
      const held = await this.#hosted.holds(plan);
      if (held.length === 0) continue;
      const name = quote(shownId(plan.config));
      reasons.push(
        `The snapshot lacks pipeline ${name}, and ${held.join("; ")}: ` +
          'apply it with "drain: true" on its buffer until the records are delivered, ' +
          'or discard them with "conveyor delete --force"',
      );
    }
    if (reasons.length === 0) return;
    throw new ConveyorError(
      Code.FailedPrecondition,
      [`Cannot restore snapshot ${quote(snapshotId)}`, ...reasons].join(". "),
    );
  }

  /** Removes the files of the buffers that the restore has given up. Returns a warning for each one that stays. */
  async removeFiles(): Promise<readonly string[]> {
    const warnings = await Promise.all(
      this.#edits.map(({ before, plan }) =>
        this.#hosted.removeBuffer(plan, before)
      ),
    );
    return warnings.flat();
  }
}
