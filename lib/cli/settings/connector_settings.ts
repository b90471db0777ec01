/** The settings that say what the connectors of pipelines may use. */
import {
  type ConnectorGrants,
  grantForms,
} from "../../router/hosting/stages/grants.ts";
import { secretsIn } from "../../core/net/access/access_folder.ts";
import type { Configuration } from "./configuration.ts";
import type { Setting } from "./setting.ts";

const kinds = [
  ["env", "environment variables"],
  ["dirs", "folders"],
  ["hosts", "hosts"],
] as const;

export const connectorSettings: readonly Setting[] = kinds.map((
  [kind, what],
) => ({
  key: `connectors.${kind}`,
  flag: `connector-${kind}`,
  option: `settings.connectors.${kind}`,
  rule: { kind: "list", form: grantForms[kind] },
  help:
    `${what} that connectors may use, or *; if not set: all on loopback, else none`,
}));

/** Undefined if none of the settings is set. */
export function grantsOf(config: Configuration): ConnectorGrants | undefined {
  const lists = kinds.map(([kind]) =>
    [kind, config.list(`connectors.${kind}`)] as const
  )
    .filter(([, list]) => list.length > 0);
  return lists.length > 0 ? Object.fromEntries(lists) : undefined;
}

const privateKeys = [
  "access.tokens_file",
  "access.node_token_file",
  "grpc.tls_key",
];

/** The files with the router's tokens and keys. Undefined if it has none. */
export function privatePathsOf(config: Configuration): string[] | undefined {
  const paths = privateKeys.flatMap((key) => config.text(key) ?? []);
  const accessDir = config.text("access.dir");
  if (accessDir !== undefined) paths.push(...secretsIn(accessDir));
  return paths.length > 0 ? paths : undefined;
}
