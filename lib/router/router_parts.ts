/**
 * The inside of a started router. It is not in RouterServer, because the public types must compile
 * without the types of Deno.
 */
import type { ReplicatedState } from "../metadata/consensus/replicated_state.ts";
import type { AdminHandler } from "./handlers/admin_handler.ts";
import type { SidecarCoordinatorImpl } from "./handlers/sidecar_handler.ts";
import type { Grants } from "./hosted/grants.ts";

/** What a command in the router's own process can use. It needs no token. */
export interface RouterParts {
  readonly admin: AdminHandler;
  readonly coordinator: SidecarCoordinatorImpl;
  readonly replicated: ReplicatedState;
  readonly grants: Grants;
}

/** By their RouterServer. */
export const routerParts: WeakMap<object, RouterParts> = new WeakMap();
