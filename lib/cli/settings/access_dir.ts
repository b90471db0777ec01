/** Lets the files of an access folder stand in for the settings that the operator has not set. */
import {
  accessDirDefault,
  type FolderRole,
  foundFolder,
  namedFolder,
} from "../../core/net/access/access_folder.ts";
import type { Configuration } from "./configuration.ts";

const accessDirKey = "access.dir";

/** Tokens and certificates each apply as a whole, so that they never mix with those of the operator. */
const groups = [{
  waiver: "access.tokens",
  own: "access.tokens_file",
  files: { "access.tokens_file": "tokens", "access.node_token_file": "token" },
}, {
  waiver: "access.tls",
  own: "grpc.tls_cert",
  files: {
    "grpc.tls_cert": "cert",
    "grpc.tls_key": "key",
    "grpc.tls_ca": "ca",
  },
}] as const;

/** Uses the directory that the settings name, or else the first of `searched` that has a folder for `role`. */
export function withFolder(
  config: Configuration,
  role: FolderRole,
  searched: readonly string[] = [accessDirDefault],
): Configuration {
  const directory = config.text(accessDirKey) ??
    searched.find((each) => foundFolder(role, each));
  if (directory === undefined) return config;
  const folder = namedFolder(role, directory);
  const place = config.placeOf(accessDirKey);
  const files = groups
    .filter(({ waiver, own }) =>
      config.text(waiver) !== "disabled" && config.text(own) === undefined
    )
    .flatMap(({ files }) => Object.entries(files));
  return config.withDefaults(
    new Map([
      [accessDirKey, { value: directory, place }],
      ...files.map(([key, file]) =>
        [key, { value: folder[file], place }] as const
      ),
    ]),
  );
}

/** True if the process has the certificate of an access folder. All its routers then have TLS. */
export function hasFolderTls(config: Configuration): boolean {
  return config.placeOf("grpc.tls_cert") === config.placeOf(accessDirKey);
}
