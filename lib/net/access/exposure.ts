// Pure
/** Decides whether a process is open to other machines, and words the warning about it. */
import { isLocalAddress } from "../../base/address_forms.ts";

/** The addresses that a process listens on. */
export interface Listened {
  readonly grpc: string;
  readonly raft?: string | undefined;
  readonly http?: string | undefined;
}

export interface Protection {
  readonly hasTls: boolean;
  readonly tokens: "none" | "optional" | "required";
}

/** A warning with the flags to add. Undefined if the process is protected, or local. */
export function exposureWarning(
  { grpc, raft, http }: Listened,
  { hasTls, tokens }: Protection,
): string | undefined {
  const lacks: string[] = [];
  const flags: string[] = [];
  // The HTTP port has no TLS, whatever the flags say.
  if (!hasTls && [grpc, raft].some(isExposed)) {
    lacks.push("TLS");
    flags.push("--tls-cert (with --tls-key)");
  }
  const exposed = [grpc, raft, http].filter(isExposed);
  if (tokens !== "required" && exposed.length > 0) {
    lacks.push("tokens");
    flags.push(tokens === "none" ? "--tokens-file" : "--tokens required");
  }
  if (lacks.length === 0) return undefined;
  return `Listening beyond loopback without ${lacks.join(" and ")} ` +
    `(${exposed.join(", ")}): add ${flags.join(" and ")}`;
}

/** The end of a router's warning: the flags that keep its ports, and close them to other machines. */
export function loopbackAdvice({ grpc, raft, http }: Listened): string {
  const flags = Object.entries({ listen: grpc, raft, http })
    .filter(([, address]) => isExposed(address))
    .map(([name, address]) =>
      `--${name}-addr 127.0.0.1:${address!.split(":").at(-1)}`
    );
  return `. To serve only this machine, set ${flags.join(" ")}`;
}

function isExposed(address: string | undefined): boolean {
  return address !== undefined && !isLocalAddress(address);
}
