/** DashboardLinks: the links of `conveyor dashboard`. */
import type { DashboardLinksMethods } from "../../../../proto/messages/dashboard_links.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { bearerOf } from "../../../core/net/access/access.ts";
import type { Handlers } from "../../../core/net/rpc/handler.ts";
import type { Dashboard } from "../../dashboard/dashboard.ts";
import { reachedAt } from "../../router_options.ts";

export interface ServedDashboard {
  /** Where it listens: `host:port`. */
  readonly address: string;
  readonly scheme: "http" | "https";
  readonly dashboard: Pick<Dashboard, "newLink">;
}

export function dashboardLinks(
  served: ServedDashboard | undefined,
): Handlers<DashboardLinksMethods> {
  return {
    createLink(_, { metadata, host }) {
      if (served === undefined) {
        throw new ConveyorError(
          Code.FailedPrecondition,
          "Cannot open the dashboard: the router has no HTTP port; start it with --http-addr",
        );
      }
      const called = URL.parse(`http://${host}`)?.origin ?? "";
      const path = served.dashboard.newLink(bearerOf(metadata));
      const address = reachedAt(served.address, called);
      return { url: `${served.scheme}://${address}${path}` };
    },
  };
}
