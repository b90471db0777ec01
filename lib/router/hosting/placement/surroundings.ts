/**
 * All that can change the place of a stage that lacks nothing: the members of the cluster, and the identity of
 * the stage's folder. To compare these costs far less than a look at its options and grants.
 */
import { resolve } from "node:path";
import type { HostedStage } from "../../../pipelines/plan/hosted_stages.ts";
import type { ConnectorHost } from "../stages/remote_driver.ts";
import { identityNear } from "./folder_marks.ts";
import type { Peers } from "./peers.ts";
import { filesOf, hasFileReference } from "./stage_needs.ts";

/** The path that each stage depends on. It is empty for a stage without files. */
const paths = new WeakMap<HostedStage, string>();

/** Serves one round of looks. */
export class Surroundings {
  readonly #host: ConnectorHost;
  readonly #members: string;
  readonly #isAlone: boolean;
  /** By path, because many stages can share a folder. */
  readonly #identities: Map<string, string> = new Map([["", ""]]);

  constructor(host: ConnectorHost & { readonly peers: Peers }) {
    this.#host = host;
    this.#members = JSON.stringify(
      host.peers.history.map((
        { id, address, removed },
      ) => [id, address, removed]),
    );
    this.#isAlone = host.peers.members.length <= 1;
  }

  /** A text that changes with the surroundings of these stages. Undefined if only a full look can tell. */
  async of(
    stages: Iterable<{ readonly stage: HostedStage }>,
  ): Promise<string | undefined> {
    let text = this.#members;
    if (this.#isAlone) return text;
    try {
      for (const { stage } of stages) {
        const path = paths.get(stage) ?? await this.#pathOf(stage);
        if (path === undefined) return undefined;
        paths.set(stage, path);
        const identity = this.#identities.get(path) ?? await identityNear(path);
        this.#identities.set(path, identity);
        text += ` ${identity}`;
      }
      return text;
    } catch {
      // The full look reports the error.
      return undefined;
    }
  }

  async #pathOf(stage: HostedStage): Promise<string | undefined> {
    if (hasFileReference(stage)) return undefined;
    if (stage.kind === "function") return "";
    const files = await filesOf(stage, this.#host);
    if (files === undefined) return "";
    // A link in the place of a file can lead out of the granted folders.
    const needsFile = stage.role === "lookup" || this.#host.grants.dirs;
    return resolve(needsFile ? files.path : files.folder);
  }
}
