/** Runs the `pg_dump` of the router's PATH, and reads the schema that it writes. */
import { Buffer } from "node:buffer";
import { lookup } from "node:dns/promises";
import { getCACertificates } from "node:tls";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import {
  permittedVariable,
  processPermits,
} from "../../../base/permissions.ts";
import { thisSystem } from "../../../base/platform.ts";
import { childVariables } from "../../../base/systems.ts";
import { misfit, serverOf } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { cutoverDumpBytesMax, cutoverLockTimeoutMs } from "./limits.ts";
import {
  type LoginPlan,
  loginPlanOf,
  planAtPublicAddress,
} from "../login/login_plan.ts";
import { tlsSettings } from "../login/tls_settings.ts";
import { isPublicAddress } from "../../shared/login/public_address.ts";
import type { Catalog } from "./catalog.ts";
import { dumpEnvironment, type TlsFiles } from "./dump_login.ts";
import { type ArchiveEntry, readArchive } from "./schema/archive.ts";
import { quotedName } from "./schema/sql_text.ts";

const program = "pg_dump";
const dumpArgs = [
  ...["--schema-only", "--format=custom", "--encoding=UTF8", "--no-password"],
  ...["--exclude-schema=conveyor", "--no-subscriptions"],
  `--lock-wait-timeout=${cutoverLockTimeoutMs}`,
];
const temporary = /could not connect|connection to server|timeout|cache lookup/;

/** Throws unless the program can dump servers up to this major version. */
export async function requireDumper(
  major: number,
  signal: AbortSignal,
): Promise<void> {
  const { output } = await run(["--version"], {}, signal);
  const found = /\) (\d+)/.exec(output.toString())?.[1];
  if (Number(found) >= major) return;
  throw misfit(
    `The ${program} of the router has ${
      found ? `version ${found}` : "no version"
    }, and a server has version ${major}. ${wayOut(major)}`,
  );
}

export async function dumpSchema(
  options: ServerOptions,
  { unreadable }: Catalog,
  signal: AbortSignal,
): Promise<ArchiveEntry[]> {
  const skipped = unreadable.map(({ schema, name }) =>
    `--exclude-table=${quotedName(schema)}.${quotedName(name)}`
  );
  const plan = await dumpPlanOf(options);
  await using stack = new AsyncDisposableStack();
  const files = await tlsFiles(plan, options, stack);
  const attempt = (login: LoginPlan) =>
    run([...dumpArgs, ...skipped], dumpEnvironment(login, files), signal);
  let { output, error } = await attempt(plan);
  if (error && plan.spaced) {
    ({ output, error } = await attempt({ ...plan, ...plan.spaced }));
  }
  if (error) {
    throw new ConveyorError(
      temporary.test(error) ? Code.Unavailable : Code.FailedPrecondition,
      `Cannot read the schema of ${serverOf(options)}: ${error}`,
    );
  }
  const entries = readArchive(output);
  const strings = entries.find(({ kind }) => kind === "STDSTRINGS");
  if (!strings?.create.includes("'off'")) return entries;
  throw misfit(
    `Cannot read the schema of ${serverOf(options)}: its texts have escapes. ` +
      "Add this to its URL: options=-c%20standard_conforming_strings%3Don",
  );
}

/** libpq has one mode for all hosts, so one address that may be public decides. */
async function dumpPlanOf({ url, tls }: ServerOptions): Promise<LoginPlan> {
  const plan = loginPlanOf(url, tls);
  if (!plan.isModeOpen) return plan;
  for (const { host, path } of plan.servers) {
    if (path) continue;
    const mayBePublic = await lookup(host, { all: true }).then(
      (found) => found.some(({ address }) => isPublicAddress(address)),
      () => true,
    );
    if (mayBePublic) return planAtPublicAddress(plan);
  }
  return plan;
}

/** libpq takes only files. So certificates of the option `tls`, and the runtime's own, go into a private folder. */
async function tlsFiles(
  plan: LoginPlan,
  { tls }: ServerOptions,
  stack: AsyncDisposableStack,
): Promise<TlsFiles> {
  const { sslrootcert, sslcert, sslkey, sslpassword, sslcertmode } = plan.known;
  const hasRoot = sslrootcert !== undefined && sslrootcert !== "system";
  const verifies = plan.verifies !== "nothing";
  if (!tls && !sslpassword && !sslcertmode && hasRoot === verifies) {
    return { ca: sslrootcert, cert: sslcert, key: sslkey };
  }
  const texts = await tlsSettings(plan, tls, plan.servers[0]!);
  const folder = await Deno.makeTempDir().catch((error) => {
    throw misfit(
      `Cannot give ${program} the certificates, because it needs them in the temporary folder: ${
        messageOf(error)
      }`,
    );
  });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const write = async (name: string, text: unknown) => {
    if (!text) return undefined;
    await Deno.writeTextFile(`${folder}/${name}`, `${text}`, { mode: 0o600 });
    return `${folder}/${name}`;
  };
  return {
    ca: await write(
      "ca",
      verifies && (texts.ca ?? getCACertificates().join("\n")),
    ),
    cert: await write("cert", texts.cert),
    key: await write("key", texts.key),
  };
}

/** `error` is empty if the program has succeeded. */
async function run(
  args: string[],
  variables: Record<string, string>,
  signal: AbortSignal,
): Promise<{ output: Buffer; error: string }> {
  const child = spawn(args, variables, signal);
  const printed = new Response(child.stderr).text();
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  for await (const piece of child.stdout) {
    pieces.push(piece);
    if ((bytes += piece.length) > cutoverDumpBytesMax) break;
  }
  const [{ success, code }, words] = await Promise.all([child.status, printed]);
  const error = bytes > cutoverDumpBytesMax
    ? `it has more than ${cutoverDumpBytesMax} bytes`
    : success
    ? ""
    : words.trim().split("\n")[0] || `${program} has ended with code ${code}`;
  return { output: Buffer.concat(pieces), error };
}

function spawn(
  args: string[],
  variables: Record<string, string>,
  signal: AbortSignal,
): Deno.ChildProcess {
  const path = permittedVariable("PATH");
  if (!processPermits.query({ name: "run", command: program })) {
    throw misfit(
      `The router may not run ${program}. Install it, and start the router with --allow-run=${program}`,
    );
  }
  try {
    return new Deno.Command(program, {
      args,
      signal,
      clearEnv: true,
      env: {
        ...childVariables(thisSystem, permittedVariable),
        ...variables,
        ...path && { PATH: path },
      },
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
  } catch (error) {
    throw misfit(
      error instanceof Deno.errors.NotFound
        ? `The router finds no ${program}. ${wayOut()}`
        : `The router cannot run ${program}: ${messageOf(error)}`,
    );
  }
}

function wayOut(major?: number): string {
  return `Install the client programs of PostgreSQL${
    major ? ` ${major} or later` : ""
  } on its machine, first in its PATH`;
}
