/** Raises the limit of open files in a compiled binary. `deno run` does that itself, but a binary keeps its shell's. */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { processPermits } from "../../base/permissions.ts";

/** A binary raises its limit of open files up to the second number. It warns if the limit stays below the first. */
const openFilesMin = 4_096;
const openFilesMax = 1_048_576;

interface Libc {
  readonly path: string;
  /** The number of RLIMIT_NOFILE. */
  readonly resource: number;
}

const libcs: Readonly<Record<string, Libc>> = {
  linux: { path: "libc.so.6", resource: 7 },
  darwin: { path: "/usr/lib/libSystem.B.dylib", resource: 8 },
};

const advice = 'raise it with "ulimit -n", or with LimitNOFILE under systemd';

/** Warns if the limit stays low, or cannot be read. */
export function raiseFileLimit(): void {
  const libc = libcs[Deno.build.os];
  if (!Deno.build.standalone || libc === undefined) return;
  try {
    const limit = raiseWith(libc);
    if (limit >= openFilesMin) return;
    log.warn(`The limit of open files is low; ${advice}`, { limit });
  } catch (error) {
    log.warn(
      `Cannot raise the limit of open files; if it is below ${openFilesMin}, ${advice}`,
      { reason: messageOf(error) },
    );
  }
}

/** Returns the new limit. macOS refuses values above a bound of its kernel, even if the hard limit is infinite. */
export function raisedLimit(
  soft: number,
  hard: number,
  trySet: (limit: number) => boolean,
): number {
  for (let limit = Math.min(hard, openFilesMax); limit > soft; limit >>= 1) {
    if (trySet(limit)) return limit;
  }
  return soft;
}

function raiseWith({ path, resource }: Libc): number {
  if (!processPermits.query({ name: "ffi" })) {
    throw new Error("the binary was compiled without --allow-ffi");
  }
  const call = { parameters: ["i32", "buffer"], result: "i32" } as const;
  const library = Deno.dlopen(path, { getrlimit: call, setrlimit: call });
  try {
    const { getrlimit, setrlimit } = library.symbols;
    const limits = new BigUint64Array(2);
    if (getrlimit(resource, limits) !== 0) throw new Error("getrlimit failed");
    const [soft, hard] = limits;
    return raisedLimit(
      Number(soft),
      Number(hard),
      (limit) =>
        setrlimit(resource, BigUint64Array.of(BigInt(limit), hard!)) === 0,
    );
  } finally {
    library.close();
  }
}
