/** The options that name a server, and the facts that follow from them. */
import { poolConnectionsMax } from "../shared/connection/limits.ts";
import type { Facts } from "../shared/contract/facts.ts";
import { tls } from "../shared/login/tls_option.ts";
import { faultOf } from "../shared/login/url_fault.ts";
import {
  asAddress,
  checked,
  integer,
  optional,
  required,
  text,
  type ValuesOf,
} from "../shared/contract/option.ts";
import { serverAt } from "../shared/contract/data_location.ts";
import { hasReference } from "../shared/secrets/secret_references.ts";
import {
  addressOf,
  isSecretParameter,
  type LoginPlan,
  loginPlanOf,
} from "./login_plan.ts";

const url = checked(text(), (url, path, faults) => {
  const fault = !hasReference(url) && faultOf(loginPlanOf, url);
  if (fault) faults.addDescription(path, fault);
});

export const serverFields = {
  url: required(
    asAddress(url, { isSecretParameter }),
    '`mysql://user:password@host:3306/database`, usually as `"${env:MYSQL_URL}"`.',
  ),
  tls: optional(tls, "Requires TLS and verifies the server. `{}` is enough.", {
    unset: "by the URL's `ssl-mode`",
  }),
  max_connections: optional(
    integer(1, 1_000),
    "The size of the [pool](../connectors.md#connections) that stages with the same `url`, `tls` and size share.",
    { unset: `the URL's \`connection_limit\`, or ${poolConnectionsMax}` },
  ),
};

export type ServerOptions =
  & Pick<ValuesOf<typeof serverFields>, "url">
  & Partial<ValuesOf<typeof serverFields>>
  /** No option: with false, the login leaves out the database of the URL. */
  & { readonly usesDatabase?: boolean };

export function serverFacts({ url, max_connections }: ServerOptions): Facts {
  const plan = planOf(url);
  const size = max_connections ?? plan?.poolSize;
  const paths = [plan?.path ?? [], Object.values(plan?.files ?? {})].flat();
  return {
    uses: {
      hosts: !plan ? [url] : plan.path ? [] : [addressOf(plan)],
      ...paths.length > 0 && { paths },
    },
    pool: size === undefined ? undefined : placeOf(url),
  };
}

/** Names the server, without its database. A reference to a secret stands for itself. */
export function placeOf(url: string): string {
  const plan = planOf(url);
  return plan ? serverAt(addressOf(plan)) : url.replace(/(?<=:\/\/).*@/, "");
}

/** Undefined for a text that becomes a URL only with its secrets. */
export function planOf(url: string): LoginPlan | undefined {
  return faultOf(loginPlanOf, url) ? undefined : loginPlanOf(url);
}
