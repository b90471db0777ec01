/**
 * Decides whether a recovered cluster may shut out its former cluster. After a real loss, the
 * survivor has left that cluster. If it still runs there, the recovery was made from a copy, as in a drill.
 */
import type {
  ClusterNode,
  StatusResponse,
} from "../../../proto/messages/cluster.ts";
import type { Clock } from "../../base/clock.ts";
import { replaces } from "../../core/cluster/consensus/lineage.ts";

export type Answer = Pick<StatusResponse, "clusterId" | "nodeId" | "nodes">;

export interface FormerClusterParts {
  readonly ask: (address: string) => Promise<Answer | undefined>;
  /** True if the recovered cluster has this member, with the same store. */
  readonly isMember: (node: ClusterNode) => boolean;
  readonly alert: (what: string) => void;
  /** Time for which the survivor's old address must be silent, because an original may be restarting. */
  readonly patienceMs: number;
  readonly clock: Pick<Clock, "monotonicMs">;
}

export class FormerCluster {
  readonly #parts: FormerClusterParts;
  /** The address at which the survivor's original has answered. It counts during a later outage too. */
  #original: string | undefined;
  #silentSinceMs: number | undefined;

  constructor(parts: FormerClusterParts) {
    this.#parts = parts;
  }

  /** Those of `urls` that may hear of the recovery. A silent address may become reachable at any moment, so it is left out. */
  async toTell(clusterId: string, urls: readonly string[]): Promise<string[]> {
    const answers = await Promise.all(urls.map((url) => this.#parts.ask(url)));
    const former = answers.filter((it) => it !== undefined)
      .filter((it) => replaces(clusterId, it.clusterId));
    const isSpared = await this.#isSpared(clusterId, former);
    return urls.filter((_, at) =>
      answers[at] && !(isSpared && former.includes(answers[at]))
    );
  }

  async #isSpared(
    clusterId: string,
    former: readonly Answer[],
  ): Promise<boolean> {
    const { ask, isMember, alert, clock, patienceMs } = this.#parts;
    const listed = former.flatMap(({ nodes }) => nodes).filter(isMember);
    const [survivor] = listed, atHome = survivor && await ask(survivor.address);
    if (
      atHome && atHome.nodeId === survivor.nodeId &&
      replaces(clusterId, atHome.clusterId)
    ) this.#original = survivor.address;
    if (this.#original !== undefined && former.length > 0) {
      alert(
        `this cluster was recovered from a copy of the router at ${this.#original}, whose cluster still runs`,
      );
      return true;
    }
    if (!survivor || atHome) {
      this.#silentSinceMs = undefined;
      return false;
    }
    const nowMs = clock.monotonicMs();
    // The former leader may reach an original that this router cannot.
    const isActive = listed.some(({ progress }) => progress?.recentlyActive);
    if (isActive) this.#silentSinceMs = nowMs;
    this.#silentSinceMs ??= nowMs;
    return nowMs - this.#silentSinceMs < patienceMs;
  }
}
