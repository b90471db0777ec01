/**
 * Sources that push to a sidecar although no pipeline takes their records, with the reason. The
 * source, the log and operators get the same reason.
 */
import { quote } from "../base/errors.ts";
import {
  noPipelineReason,
  type RefusalPort,
} from "../router/handlers/source/source_refusal.ts";
import type { Finding } from "../core/monitoring/problems/finding.ts";
import { sidecarSourcesKeptMax } from "./limits.ts";
import { log } from "../base/log.ts";

export class SourceRefusals implements RefusalPort {
  readonly #hasSource: (sourceId: string) => boolean;
  readonly #reasons: Map<string, string> = new Map();

  /** `hasSource` tells whether a source is one of the pod's services. */
  constructor(
    hasSource: (sourceId: string) => boolean,
  ) {
    this.#hasSource = hasSource;
  }

  /** Reasons by source id. */
  get reasons(): ReadonlyMap<string, string> {
    return this.#reasons;
  }

  /** A source of the pod is also refused while its pipeline is disabled, which is no fault. */
  findings(): Finding[] {
    return [...this.#reasons].filter(([id]) => !this.#hasSource(id)).map((
      [, detail],
    ) => ({
      kind: "source_failing",
      text: "A sidecar refuses a source that it does not know",
      detail,
      nextStep: "Add the source to the sidecar, or correct the producer's id",
      stopsNothing: true,
    }));
  }

  refused(sourceId: string, pipelineId: string): string {
    const reason = this.#hasSource(sourceId)
      ? noPipelineReason(sourceId, pipelineId)
      : `source ${
        quote(sourceId)
      } is not a service of this sidecar: add "${sourceId}=source" to LOCAL_SERVICES`;
    if (this.#reasons.get(sourceId) === reason) return reason;
    this.#reasons.delete(sourceId);
    this.#reasons.set(sourceId, reason);
    const [oldest] = this.#reasons.keys();
    if (this.#reasons.size > sidecarSourcesKeptMax) {
      this.#reasons.delete(oldest!);
    }
    log.warn("Refusing records of a source", {
      source: sourceId,
      reason,
    });
    return reason;
  }

  ended(sourceId: string): void {
    this.#reasons.delete(sourceId);
  }
}
