/**
 * The inside of a started router. It is not in RouterServer, because the public types must compile
 * without the types of Deno.
 */
import type { ReplicatedState } from "../core/cluster/consensus/replicated_state.ts";
import type { Plan } from "../pipelines/plan/plan.ts";
import type { AdminHandler } from "./handlers/admin/admin_handler.ts";
import type { SidecarCoordinatorImpl } from "./handlers/sidecar/sidecar_coordinator.ts";
import type { Grants } from "./hosting/stages/grants.ts";

/** What a command in the router's own process can use. It needs no token. */
export interface RouterParts {
  readonly admin: AdminHandler;
  readonly coordinator: SidecarCoordinatorImpl;
  readonly replicated: ReplicatedState;
  readonly grants: Grants;
  readonly dataDir: string;
  /** Resolves when the router is ready, or knows why it is not. */
  readonly settled: () => Promise<void>;
  /** Undefined if the checks of the start have passed. Otherwise it says later whether they do. */
  readonly pendingChecks: () => Promise<boolean> | undefined;
}

/** By their RouterServer. */
export const routerParts: WeakMap<object, RouterParts> = new WeakMap();

/** What a router needs to know of the files of `serve`. */
export interface FilesState {
  /** True once each file was applied or refused. */
  readonly isApplied: boolean;
  /** The pipelines that were read, but not accepted. */
  readonly refused: readonly Plan[];
  /** The errors of the latest pass. Empty if it had none. */
  readonly errors: string;
}

/** By their RouterServer, before it starts. */
export const filesStates: WeakMap<object, FilesState> = new WeakMap();
