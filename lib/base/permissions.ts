/**
 * Checks the permissions of a process before it starts. Otherwise a missing one would end it later
 * with a stack trace instead of a clear message.
 */
import { type Permission, permissionState, readVariable } from "./platform.ts";

/** The addresses and paths that a process uses. */
export interface Needs {
  /** Addresses that it listens on or dials: `host:port`, `host`, `unix:/path`. */
  readonly net: readonly string[];
  readonly read: readonly string[];
  readonly write: readonly string[];
}

/** Checks permissions. */
export interface Permits {
  /** True if a permission is granted. */
  readonly query: (descriptor: Permission) => boolean;
  /** True if these environment variables can be read, or are ignored by Deno. */
  readonly environment: (names: readonly string[]) => boolean;
}

/** True if Deno would ask at the terminal. Servers never ask. */
export function wouldAsk(descriptor: Permission): boolean {
  return permissionState(descriptor) === "prompt";
}

/** Reads an environment variable. Without permission it counts as not set. */
export function permittedVariable(name: string): string | undefined {
  if (wouldAsk({ name: "env", variable: name })) return undefined;
  try {
    return readVariable(name);
  } catch (error) {
    if ((error as Error).name === "NotCapable") return undefined;
    throw error;
  }
}

/** The permissions of this process. */
export const processPermits: Permits = {
  query: (descriptor) => permissionState(descriptor) === "granted",
  environment: (names) => {
    const variables = names.map((name) => name.replace("*", "X"));
    if (variables.some((variable) => wouldAsk({ name: "env", variable }))) {
      return false;
    }
    try {
      // Deno reports ignored variables as not set. Reading them is no error.
      for (const variable of variables) readVariable(variable);
      return true;
    } catch {
      return false;
    }
  },
};

/** Environment variables and patterns that grpc-js, the log and the YAML library read. */
export const runtimeVariables: readonly string[] = [
  "GRPC_*",
  "LOG_STREAM",
  "LOG_TOKENS",
  "NO_COLOR",
  "grpc_proxy",
  "http_proxy",
  "https_proxy",
  "no_grpc_proxy",
  "no_proxy",
];

/** The permission to listen on an address, or to dial it. */
export function needsOfAddress(address: string): Needs {
  if (address.startsWith("unix:")) {
    const path = [address.slice("unix:".length)];
    return { net: [address], read: path, write: path };
  }
  const host = address.replace(/^https?:\/\//, "");
  const [, name] = /^([^:[\]]*[^:[\]\d.][^:[\]]*)(?::\d+)?$/.exec(host) ?? [];
  // Resolving a host name needs the permission for the name itself, without a port.
  return { net: [name ?? host], read: [], write: [] };
}

/** All needs, without repeats. */
export function joinNeeds(...all: readonly Partial<Needs>[]): Needs {
  const of = (kind: keyof Needs): readonly string[] => [
    ...new Set(all.flatMap((needs) => needs[kind] ?? [])),
  ];
  return { net: of("net"), read: of("read"), write: of("write") };
}

/**
 * A message with the flags to add for the process called `name`, which also reads `variables`.
 * Undefined if all is permitted.
 */
export function missingPermissions(
  name: string,
  needs: Needs,
  variables: readonly string[],
  { query, environment }: Permits,
): string | undefined {
  const flags = [
    ...flagFor(
      "net",
      needs.net.filter((host) => !query({ name: "net", host })),
    ),
    ...flagFor(
      "read",
      needs.read.filter((path) => !query({ name: "read", path })),
    ),
    ...flagFor(
      "write",
      needs.write.filter((path) => !query({ name: "write", path })),
    ),
    ...environment(variables) ? [] : flagFor("env", variables),
  ];
  if (flags.length === 0) return undefined;
  return `Cannot start: the ${name} lacks permissions; add ${flags.join(" ")}`;
}

/**
 * The reason why this process is not permitted to use an address. Undefined if it is permitted.
 * Never asks at the terminal.
 */
export function forbiddenAddress(
  address: string,
  { query }: Pick<Permits, "query"> = processPermits,
): string | undefined {
  const { net } = needsOfAddress(address);
  const missing = net.filter((host) => !query({ name: "net", host }));
  if (missing.length === 0) return undefined;
  return `This process is not permitted to use ${address}: start it with ${
    flagFor("net", missing)
  } too`;
}

function flagFor(name: string, values: readonly string[]): string[] {
  if (values.length === 0) return [];
  const list = values.join(",");
  return [`--allow-${name}=${/[*\s]/.test(list) ? `'${list}'` : list}`];
}
