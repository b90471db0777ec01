/** Holds one request of the dashboard to the names that the token of its login is limited to. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { NamePatterns } from "../../base/name_patterns.ts";
import type { Guard } from "../../core/net/access/guard.ts";
import { Reach } from "../../core/net/access/reach.ts";
import type { Query } from "./query.ts";
import { refusalOf, type Route } from "./route_names.ts";
import type { Session } from "./types.ts";

export type LimitGuard = Pick<Guard, "access" | "noteRefusal">;

export interface RequestLimit {
  /** Undefined if the login is served everything. */
  readonly reach: Reach | undefined;
  /** False if a stream must end: its token has other limits now, or its pipeline has a name out of reach. */
  holds(now: Session): boolean;
}

/** Throws PermissionDenied if the request names something out of reach. The limits of a login also hold while tokens are optional. */
export function requestLimit(
  guard: LimitGuard,
  route: Route,
  query: Query,
  { name = "", only }: Session,
): RequestLimit {
  const { facts } = guard.access;
  const isSame = (now: Session) => now.only === only;
  if (only === undefined) return { reach: undefined, holds: isSame };
  const patterns = NamePatterns.of(only), reach = new Reach(patterns, facts);
  const why = () => refusalOf(route, query, reach);
  const reason = why();
  if (reason !== undefined) {
    const call = { client: "dashboard", path: route };
    const refusal = guard.noteRefusal(call, { name, only: patterns }, reason);
    throw new ConveyorError(Code.PermissionDenied, refusal);
  }
  if (patterns.matchesAll) return { reach: undefined, holds: isSame };
  return { reach, holds: (now) => isSame(now) && why() === undefined };
}
