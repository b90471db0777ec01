/**
 * Types that the aggregates of the state share: the position of a command in the log, its outcome,
 * and the events that describe changes.
 */
import type { Tables } from "./tables.ts";
import type { LeaseEvent } from "../registry/lease.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { ServiceIdentity } from "../../../../proto/messages/common.ts";
import type {
  ServiceHealth,
  ServiceMetadata,
} from "../../../../proto/messages/registry.ts";
import type { PipelineAssignment } from "../../../../proto/messages/sidecar.ts";
import type {
  Answer,
  Refusal,
  Service,
  Sidecar,
  SnapshotEntry,
} from "../../../../proto/messages/state.ts";

/** The position, time and level of a command. */
export interface AppliedAt {
  /**
   * Number of the command, from 1. It rises by 1 with each command. After a restore it continues to
   * rise, even if the restored state has seen fewer commands.
   */
  readonly index: number;
  /**
   * The leader's clock when it received the command, in ms since 1970. It never decreases along the
   * log.
   */
  readonly atMs: number;
  /** The level at which the command was written. Its rules apply. */
  readonly level: number;
}

/** The command was applied. */
export interface Done {
  readonly kind: "done";
  readonly answer: MessageInit<Answer>;
  readonly events: readonly StateEvent[];
  /** The state that replaces the present one. @default none */
  readonly replacedBy?: BuiltState;
}

export interface BuiltState {
  readonly tables: Tables;
  /** Number of commands that made the state. */
  readonly commands: number;
}

/** The command was refused and changed nothing. */
export interface Refused {
  readonly kind: "refused";
  readonly refusal: Refusal;
}

/** The result of a command. */
export type Outcome = Done | Refused;

/** A registered service, with all its parts present. */
export interface RegisteredService
  extends Readonly<Omit<Service, "identity" | "metadata" | "health">> {
  readonly identity: Readonly<ServiceIdentity>;
  readonly metadata: Readonly<ServiceMetadata>;
  readonly health: Readonly<ServiceHealth>;
}

/** A change of the state, in the order of the log. Values are those right after the change. */
export type StateEvent =
  | { readonly kind: "serviceAdded"; readonly service: RegisteredService }
  | {
    readonly kind:
      | "serviceModified"
      | "serviceHealthChanged";
    readonly service: RegisteredService;
    readonly before: RegisteredService;
  }
  | { readonly kind: "serviceRemoved"; readonly service: RegisteredService }
  /** Events are kept for long, so this one has no configuration. That would keep its compiled pipeline too. */
  | {
    readonly kind: "pipelineChanged";
    readonly change: "created" | "updated" | "enabled" | "disabled" | "deleted";
    readonly pipelineId: string;
    /** If it was deleted, its last version. */
    readonly version: number;
    /** The stages that it has, or had before the change. */
    readonly stageIds: readonly string[];
  }
  | {
    readonly kind: "offsetsCommitted";
    readonly sourceId: string;
    /** Partitions whose offset increased. */
    readonly partitions: readonly number[];
  }
  /** The refused records that hold back these offsets changed, or are gone. */
  | {
    readonly kind: "holdsChanged";
    readonly sourceId: string;
    readonly partitions: readonly number[];
  }
  /**
   * An operator lowered or deleted these offsets. Routers must discard what they know of the
   * partitions.
   */
  | {
    readonly kind: "offsetsReset";
    readonly sourceId: string;
    readonly partitions: readonly number[];
  }
  /** An operator lets these offsets pass the refused records that held them back. */
  | {
    readonly kind: "refusedSkipped";
    readonly sourceId: string;
    readonly partitions: readonly number[];
  }
  | {
    readonly kind: "groupOffsetsCommitted";
    readonly groupId: string;
    readonly sourceId: string;
    /** Partitions whose offset increased. */
    readonly partitions: readonly number[];
  }
  /** A service joined or left a group, with or without partitions. */
  | {
    readonly kind: "groupMembersChanged";
    readonly groupId: string;
    readonly service: RegisteredService;
  }
  | {
    readonly kind: "partitionsRevoked" | "partitionsAssigned";
    readonly groupId: string;
    /** The member. */
    readonly service: RegisteredService;
    readonly partitions: readonly number[];
    readonly generation: number;
  }
  | {
    readonly kind: "watermarksRaised";
    readonly sourceId: string;
    readonly partition: number;
  }
  | {
    readonly kind: "checkpointSaved";
    readonly serviceId: string;
    readonly checkpointId: string;
  }
  | {
    readonly kind: "sidecarChanged";
    readonly change: "added" | "modified" | "removed";
    /** If it was removed, its last value. */
    readonly sidecar: Readonly<Sidecar>;
    /** Undefined if the sidecar was added. */
    readonly before: Readonly<Sidecar> | undefined;
  }
  | {
    readonly kind: "assignmentChanged";
    readonly change: "assigned" | "updated" | "revoked";
    readonly sidecarId: string;
    /** If it was revoked, its last value. */
    readonly assignment: Readonly<PipelineAssignment>;
  }
  /** The owners of pulled partitions may have changed. */
  | { readonly kind: "pullOwnersChanged"; readonly generation: number }
  | LeaseEvent;

/** The entries of one part of the state at one moment. They are encoded later. */
export type SnapshotEntries = Iterable<MessageInit<SnapshotEntry> | Uint8Array>;

/** A part of the state that snapshots contain. */
export interface Aggregate {
  /**
   * Returns the present entries of this part. Later writes belong to `epoch` and must not change
   * the result.
   */
  freeze(epoch: number): SnapshotEntries;
  /** Loads an entry that `freeze` returned. Returns false if the entry belongs to another part. */
  load(entry: SnapshotEntry): boolean;
}

/**
 * Loads a snapshot chunk by chunk, so that a large one does not block the process. Damaged chunks
 * cause DataLoss, and chunks of a newer version FailedPrecondition. In both cases the present state
 * does not change.
 */
export interface Restoration {
  /** Loads the next chunk. */
  push(chunk: Uint8Array): void;
  /** Replaces the present state after the last chunk. */
  finish(): void;
}
