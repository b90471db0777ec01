// Pure
/**
 * The routes and views of the dashboard, and the parameters in which they get names. A limited login must reach each
 * of these names. The dashboard serves no route without a row, and refuses a view without a row to a limited login.
 */
import { ownEntry } from "../../base/own_entry.ts";
import { outOfReach } from "../../core/net/access/method_names.ts";
import type { NameKind, Reach } from "../../core/net/access/reach.ts";
import type { Query } from "./query.ts";

/** By the name of a parameter. A parameter with `?` may be empty. */
type Names = Readonly<Record<string, "name" | "pipeline" | "pipeline?">>;

const nameless: Names = {};
const byPipeline: Names = { pipeline: "pipeline" };
/** Without a pipeline, the route must leave out the dead letters of others. */
const byFilter: Names = { pipeline: "pipeline?" };

export const routeNames = {
  "GET /api/session": nameless,
  "POST /api/login": nameless,
  "POST /api/logout": nameless,
  "GET /api/live": "by view",
  "GET /api/records": byPipeline,
  "GET /api/errors": byPipeline,
  "GET /api/readers": byPipeline,
  "POST /api/pause": byPipeline,
  "POST /api/resume": byPipeline,
  "GET /api/file": byPipeline,
  "GET /api/letters": byFilter,
  "GET /api/download": byFilter,
  "GET /api/replays": byFilter,
  "POST /api/replay": byPipeline,
  "POST /api/cancel": byFilter,
  "POST /api/discard": byPipeline,
  "POST /api/aside": byPipeline,
} satisfies Record<string, Names | "by view">;

export const viewNames = {
  "": nameless,
  pipeline: byPipeline,
  letters: byFilter,
  services: nameless,
  nodes: nameless,
  source: { source: "name" },
} satisfies Record<string, Names>;

export type Route = keyof typeof routeNames;
export type ViewName = keyof typeof viewNames;

export function isRoute(text: string): text is Route {
  return Object.hasOwn(routeNames, text);
}

/** Why the request is out of reach. Undefined if it is not. */
export function refusalOf(
  route: Route,
  query: Query,
  reach: Reach,
): string | undefined {
  const row = routeNames[route];
  const names = row === "by view"
    ? ownEntry<Names>(viewNames, query.text("view"))
    : row;
  if (names === undefined) return "the call is not open to it";
  if (reach.patterns.matchesAll) return undefined;
  for (const [parameter, kind] of Object.entries(names)) {
    const name = query.text(parameter);
    if (name === "") {
      if (!kind.endsWith("?")) return `the call leaves "${parameter}" empty`;
    } else if (!reach.has(name, kind.replace("?", "") as NameKind)) {
      return outOfReach(name);
    }
  }
  return undefined;
}
