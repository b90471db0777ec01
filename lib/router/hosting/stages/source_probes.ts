/** Answers the questions about sources that the review of an edit has. It changes nothing. */
import { pause } from "../../../base/pause.ts";
import type { Unread } from "../../../connectors/shared/contract/input.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { PlannedStage } from "../../../pipelines/plan/reading.ts";
import { connectorOf } from "../../../core/topology/hosted_settings.ts";
import { placedStep } from "../placement/placed_step.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";
import { requireAllowed } from "./require_allowed.ts";
import { resolveConnector } from "./secrets.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";

/** The time in which a source must say how much an edit would skip. After it, the amount is unknown. */
const unreadStepMs = 5_000;
/** The time that a running source gets to store the cursor of its last records, before they count as unread. */
const unreadSettleMs = 1_500;

export class SourceProbes {
  readonly #host: ConnectorHost;

  constructor(host: ConnectorHost) {
    this.#host = host;
  }

  /** What the source has beyond the cursors of `stageId`. Undefined if its server does not say that. */
  async unread(
    plan: Plan,
    source: ConnectorStage,
    stageId = source.stageId,
  ): Promise<Unread | undefined> {
    const place = {
      stageId: source.stageId,
      home: this.#host.homeOf?.(source),
    };
    const measure = () =>
      placedStep(
        this.#host,
        plan,
        { ...source, stageId },
        "unread",
        hostedName(source.pipelineId, stageId),
        unreadStepMs,
        place,
      ).catch(() => undefined);
    const first = await measure();
    const isRunning = plan.config.enabled && !this.#host.local &&
      stageId === source.stageId;
    if (!first?.amount || !isRunning) return first;
    await pause(unreadSettleMs);
    return await measure() ?? first;
  }

  /** The servers of a source with its secrets filled in. Undefined if this router lacks them. */
  async servers(
    { config }: Plan,
    { id: stageId, config: written }: PlannedStage,
  ): Promise<readonly string[] | undefined> {
    const connector = connectorOf(written);
    if (connector === undefined) return undefined;
    const named = { ...connector, pipelineId: config.id, stageId };
    return await resolveConnector(named, this.#host.grants)
      .then(({ stage, secrets }) =>
        requireAllowed(stage, secrets, this.#host).input?.servers
      )
      .catch(() => undefined);
  }

  /** True if each run of `once` reads all rows of the source, whatever its cursor says. */
  readsAll({ facts }: PlannedStage): boolean {
    return !!this.#host.local && !!facts.describes && !facts.readsFiles;
  }
}
