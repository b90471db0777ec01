/**
 * The folders of `conveyor access init`, and how a program finds its own:
 *
 *   access/routers    token  cert.pem  key.pem  ca.pem  tokens
 *   access/sidecars   token  cert.pem  key.pem  ca.pem  tokens
 *   access/services   token  cert.pem  key.pem  ca.pem
 *   access/operator   token  cert.pem  key.pem  ca.pem  ca-key.pem
 *
 * On other machines, `access` is a copy of one of the four.
 */
import { X509Certificate } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { invalidArgument } from "../../../base/errors.ts";
import { processPermits } from "../../../base/permissions.ts";
import { systemCodeOf, systemReasonOf } from "../../../base/platform.ts";
import { serviceName } from "../tls/server_names.ts";

export const accessDirDefault = "./access";

const folderRoles = ["routers", "sidecars", "services", "operator"] as const;
export type FolderRole = typeof folderRoles[number];

const accessFiles = {
  token: "token",
  tokens: "tokens",
  cert: "cert.pem",
  key: "key.pem",
  ca: "ca.pem",
  caKey: "ca-key.pem",
} as const;

export type AccessFolder = {
  readonly [File in keyof typeof accessFiles]: string;
};

/** The paths of the files in `folder`. */
export function filesIn(folder: string): AccessFolder {
  const paths = Object.entries(accessFiles).map((
    [file, name],
  ) => [file, join(folder, name)]);
  return Object.fromEntries(paths);
}

/** The paths with tokens and keys. The directory can hold other files too, such as the passwords of pipelines. */
export function secretsIn(directory: string): string[] {
  const { token, tokens, key, caKey } = filesIn(directory);
  return [
    token,
    tokens,
    key,
    caKey,
    ...folderRoles.map((role) => join(directory, role)),
  ];
}

/** The folder of `role` in a directory that the operator has named, or that directory itself. */
export function namedFolder(role: FolderRole, directory: string): AccessFolder {
  return foundFolder(role, directory) ?? filesIn(directory);
}

/** Undefined if `directory` is missing or holds something else, or if Deno does not permit a look. */
export function foundFolder(
  role: FolderRole,
  directory: string = accessDirDefault,
): AccessFolder | undefined {
  return placesOf(role, directory)
    .find(({ token, ca }) => hasFile(token) && hasFile(ca));
}

/** Where the folder of `role` can be: in `directory`, or in its place. */
export function placesOf(role: FolderRole, directory: string): AccessFolder[] {
  return [join(directory, role), directory].map(filesIn);
}

/** True if the folder has the certificate of the services. */
export function isOfServices({ cert }: AccessFolder): boolean {
  if (!hasFile(cert)) return false;
  const { subject } = new X509Certificate(readFileSync(cert));
  return subject === `CN=${serviceName}`;
}

/** Throws InvalidArgument if the system refuses the look, because a router must not then run without its tokens. */
export function hasFile(path: string): boolean {
  if (!processPermits.query({ name: "read", path })) return false;
  try {
    return statSync(path).isFile();
  } catch (error) {
    if (/^(ENOENT|ENOTDIR)$/.test(`${systemCodeOf(error)}`)) return false;
    const rule = `must name a readable folder (${systemReasonOf(error)})`;
    throw invalidArgument("--access-dir", rule, path);
  }
}
