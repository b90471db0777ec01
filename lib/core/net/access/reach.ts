// Pure
/** Decides which names a limited token reaches. Many names are made of others, such as `PIPELINE/STAGE`. */
import type { NamePatterns } from "../../../base/name_patterns.ts";
import { meaningOfKey } from "./checkpoint_kinds.ts";

/** What a process knows about the names of its cluster. */
export interface NameFacts {
  /**
   * The present ids of the pipelines that `id` can mean. A renamed pipeline stays stored under its first id, which a
   * later pipeline can have too. The pipeline that is stored under `id` comes first.
   */
  presentIds(id: string): readonly string[];
  /** The id under which the pipeline with this present id is stored. */
  storedId(id: string): string | undefined;
  /** The name of the registered service with this id. */
  serviceName(serviceId: string): string | undefined;
  /**
   * The stored ids of the pipelines that read a source. A stopped service has no known name, so if no reader is known,
   * these are the readers of each name that `mayBe` accepts.
   */
  readers(
    sourceId: string,
    mayBe: (name: string) => boolean,
  ): readonly string[];
}

/** For a process without the state of the cluster. */
export const noFacts: NameFacts = {
  presentIds: () => [],
  storedId: () => undefined,
  serviceName: () => undefined,
  readers: () => [],
};

/**
 * What a name stands for. A `name` is that of a source, a service, a group, a consumer or a sidecar.
 * Routers and sidecars know a `storedPipeline` by its first id. A `sharedSource` is a source that the call changes for all its readers.
 */
export type NameKind =
  | "name"
  | "pipeline"
  | "storedPipeline"
  | "serviceId"
  | "checkpoint"
  | "sharedSource";

const progressForm = /^(.*) \(pipeline (.*)\)$/s;

/**
 * The names that one token reaches.
 *
 * @internal
 */
export class Reach {
  readonly patterns: NamePatterns;
  readonly #facts: NameFacts;

  constructor(patterns: NamePatterns, facts: NameFacts) {
    this.patterns = patterns;
    this.#facts = facts;
  }

  has(name: string, kind: NameKind = "name"): boolean {
    switch (kind) {
      case "name":
        return this.#hasName(name);
      case "pipeline":
        return this.#presentIds(name).every((id) => this.patterns.matches(id));
      case "storedPipeline":
        return this.patterns.matches(this.#presentIds(name)[0]!);
      case "serviceId":
        return this.#hasName(name) && this.hasServiceWithId(name);
      case "checkpoint": {
        const { source } = meaningOfKey(name);
        return source !== undefined && this.has(source, "serviceId");
      }
      case "sharedSource":
        return this.#hasName(name) &&
          this.#facts.readers(name, (each) => this.#hasName(each))
            .every((id) => this.has(id, "storedPipeline"));
    }
  }

  /** Returns a test that follows the pipeline in `name` through later renames. */
  follow(name: string, kind: NameKind): () => boolean {
    const storedId = (id: string) => this.#facts.storedId(id) ?? id;
    if (kind === "pipeline") {
      const id = storedId(name);
      return () => this.has(id, "storedPipeline");
    }
    const stored = name.replace(/^.*(?=\/)/s, storedId);
    return () => this.has(stored, kind);
  }

  /** True if the service with this id has a name in reach. The id itself need not match. */
  hasServiceWithId(serviceId: string): boolean {
    return this.#hasName(this.#facts.serviceName(serviceId) ?? serviceId);
  }

  /** True for a router, and for a `sidecar ID` in reach. */
  hasProcess(process: string): boolean {
    const [, sidecarId] = /^sidecar (.*)/s.exec(process) ?? [];
    return sidecarId === undefined || this.#hasName(sidecarId);
  }

  #hasName(name: string): boolean {
    const [, sourceId, pipelineId = ""] = progressForm.exec(name) ?? [];
    if (sourceId !== undefined) {
      return this.#hasName(sourceId) && this.has(pipelineId, "storedPipeline");
    }
    const slash = name.lastIndexOf("/");
    if (slash < 0) return this.patterns.matches(name);
    return this.#presentIds(name.slice(0, slash)).every((id) =>
      this.patterns.matches(id) || this.patterns.matches(id + name.slice(slash))
    );
  }

  #presentIds(id: string): readonly string[] {
    const ids = this.#facts.presentIds(id);
    return ids.length > 0 ? ids : [id];
  }
}
