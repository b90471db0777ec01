/** Writes the access folders, which lib/core/net/access/access_folder.ts describes. Only their owner can read them. */
import {
  appendFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { systemReasonOf } from "../../../base/platform.ts";
import { requirePermissions } from "../../../pipelines/files/require_permissions.ts";
import {
  type AccessFolder,
  filesIn,
  type FolderRole,
  hasFile,
  isOfServices,
} from "../../../core/net/access/access_folder.ts";
import type { Role } from "../../../core/net/access/roles.ts";
import { newToken, tokenLine } from "../../../core/net/access/tokens_file.ts";
import { requireKeyPair } from "../../../core/net/runtime/pem.ts";
import {
  operatorName,
  routerName,
  serviceName,
  sidecarName,
} from "../../../core/net/tls/server_names.ts";
import { hostsOf, issued, type KeyPair, newAuthority } from "./certificates.ts";

interface Holder {
  readonly folder: FolderRole;
  readonly role: Role;
  /** The name in its certificate. */
  readonly name: string;
}

const services: Holder = {
  folder: "services",
  role: "service",
  name: serviceName,
};
const holders: readonly Holder[] = [
  { folder: "routers", role: "node", name: routerName },
  { folder: "sidecars", role: "sidecar", name: sidecarName },
  services,
  { folder: "operator", role: "operator", name: operatorName },
];

/** The folders of the processes that check tokens. They have the tokens file. */
const checking: readonly FolderRole[] = ["routers", "sidecars"];

/** With these, any client on a server's own machine needs only the authority. A service would pass for a router there. */
const loopbackHosts = ["localhost", "127.0.0.1", "::1"];

/** Creates all folders at once, so that a kill leaves none. `hosts` are further names of the routers. */
export async function createFolders(
  directory: string,
  hosts: readonly string[],
): Promise<void> {
  requirePermissions({ read: [directory], write: [directory] });
  const target = linkTarget(directory), part = `${target}.part`;
  requirePermissions({ read: [part], write: [part] });
  const authority = await newAuthority();
  const drawn = holders.map((holder) => ({ ...holder, token: newToken() }));
  const tokens = drawn.map(({ token, role, folder }) =>
    tokenLine(token, { role, name: folder })
  ).join("");
  await inOwnWords("create", directory, async () => {
    if (existsSync(target) && readdirSync(target).length > 0) {
      throw new Error(
        'it exists, and new tokens would lock its users out. For new certificates, run "conveyor access renew"',
      );
    }
    rmSync(part, { recursive: true, force: true });
    for (const holder of drawn) {
      const files = newFolder(
        join(part, holder.folder),
        holder.token,
        authority,
      );
      if (holder.role === "operator") writePrivate(files.caKey, authority.key);
      if (checking.includes(holder.folder)) writePrivate(files.tokens, tokens);
      await writeCertificate(files, authority, holder, hosts);
    }
    // The folder often lies beside pipeline files, which are in Git.
    writePrivate(join(part, ".gitignore"), "*\n");
    renameSync(part, target);
  });
}

/** Replaces each certificate and its key. The authority, the tokens and the routers' hosts stay. A missing folder of the services is added. */
export async function renewFolders(
  directory: string,
  hosts: readonly string[],
): Promise<void> {
  requirePermissions({ read: [directory], write: [directory] });
  const filesOf = (role: FolderRole) => filesIn(join(directory, role));
  await inOwnWords("renew", directory, async () => {
    const { ca, caKey } = filesOf("operator");
    if (
      ![caKey, ...checking.map((folder) => filesOf(folder).cert)].every(
        hasFile,
      )
    ) {
      throw new Error(
        'it lacks the folder of the routers, the sidecars or the operator. Run this command where "conveyor access init" has run',
      );
    }
    const authority = {
      cert: readFileSync(ca, "utf8"),
      key: readFileSync(caKey, "utf8"),
    };
    requireKeyPair("authority", authority.cert, authority.key);
    if (!isOfServices(filesOf("services"))) {
      await addServices(directory, authority);
    }
    const before = hostsOf(readFileSync(filesOf("routers").cert, "utf8"));
    for (const holder of holders) {
      await writeCertificate(filesOf(holder.folder), authority, holder, [
        ...before,
        ...hosts,
      ]);
    }
  });
}

/** The folder comes last, so that a kill leaves none whose token the routers lack. */
async function addServices(
  directory: string,
  authority: KeyPair,
): Promise<void> {
  const target = join(directory, services.folder), part = `${target}.part`;
  if (existsSync(target) && readdirSync(target).length > 0) {
    throw new Error(
      `${
        quote(target)
      } has other files, and the folder of the services needs that name. Rename it`,
    );
  }
  const token = newToken();
  rmSync(part, { recursive: true, force: true });
  const files = newFolder(part, token, authority);
  await writeCertificate(files, authority, services, []);
  const line = tokenLine(token, { role: services.role, name: services.folder });
  for (const folder of checking) {
    const { tokens } = filesIn(join(directory, folder));
    const gap = /[^\n]$/.test(readFileSync(tokens, "utf8")) ? "\n" : "";
    appendFileSync(tokens, gap + line, { flush: true });
  }
  renameSync(part, target);
}

function newFolder(
  folder: string,
  token: string,
  authority: KeyPair,
): AccessFolder {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const files = filesIn(folder);
  writePrivate(files.token, `${token}\n`);
  writePrivate(files.ca, authority.cert);
  return files;
}

async function writeCertificate(
  files: AccessFolder,
  authority: KeyPair,
  { folder, role, name }: Holder,
  routerHosts: readonly string[],
): Promise<void> {
  const hosts = [
    ...checking.includes(folder) ? loopbackHosts : [],
    ...role === "node" ? routerHosts : [],
  ];
  const { cert, key } = await issued(authority, name, hosts);
  writePrivate(files.key, key);
  writePrivate(files.cert, cert);
}

function writePrivate(path: string, text: string): void {
  writeFileSync(path, text, { mode: 0o600, flush: true });
}

/** In the image, `./access` is a link into the volume. */
function linkTarget(path: string): string {
  const full = resolve(path);
  const isLink = lstatSync(full, { throwIfNoEntry: false })?.isSymbolicLink();
  return isLink ? resolve(dirname(full), readlinkSync(full)) : full;
}

async function inOwnWords(
  action: string,
  directory: string,
  work: () => Promise<void>,
): Promise<void> {
  try {
    await work();
  } catch (cause) {
    const text = `Cannot ${action} ${quote(directory)}: ${
      systemReasonOf(cause)
    }`;
    throw new ConveyorError(Code.InvalidArgument, text, { cause });
  }
}
