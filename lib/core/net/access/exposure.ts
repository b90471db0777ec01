// Pure
/** Decides where a router or sidecar listens by default, and whether other machines may reach it. */
import { isLocalAddress } from "../../../base/address_forms.ts";
import {
  type ConveyorError,
  notAccepted,
  quote,
} from "../../../base/errors.ts";

/** What protects a process. `disabled` is the operator's waiver. */
export interface Protection {
  /** `on` with a tokens file, or if each client needs a certificate. */
  readonly tokens: "on" | "off" | "disabled";
  readonly tls: "on" | "off" | "disabled";
}

/** The settings that routers and sidecars share, as far as they protect. */
export interface ProtectingSettings {
  readonly grpc?: { readonly tls?: { readonly clientCa?: unknown } };
  readonly access?: {
    readonly tokens?: unknown;
    readonly tokensDisabled?: boolean;
    readonly tlsDisabled?: boolean;
    readonly unencryptedServices?: boolean;
  };
}

/** An address that a process listens on or advertises. */
export interface Exposed {
  /** The option that sets it. */
  readonly option: string;
  /** `host:port` or `unix:/path`. */
  readonly address: string;
  /** True for the HTTP port, which asks for no certificate of a client. */
  readonly isHttp?: boolean;
}

export function protectionOf({ grpc, access }: ProtectingSettings): Protection {
  const stateOf = (setting: unknown, isDisabled: boolean | undefined) =>
    setting !== undefined ? "on" : isDisabled ? "disabled" : "off";
  const proof = access?.tokens ?? grpc?.tls?.clientCa;
  return {
    tokens: stateOf(proof, access?.tokensDisabled),
    tls: stateOf(grpc?.tls, access?.tlsDisabled),
  };
}

/**
 * The host of an address that the operator has not set. The waiver of tokens has a use on loopback too, so it
 * opens nothing alone.
 */
export function defaultHost({ tokens, tls }: Protection): string {
  const servesOthers = tokens === "on" ||
    tokens === "disabled" && tls !== "off";
  return servesOthers ? "0.0.0.0" : "127.0.0.1";
}

/** InvalidArgument for the first address that other machines would reach without protection. */
export function exposureRefusal(
  addresses: readonly Exposed[],
  { tokens, tls }: Protection,
): ConveyorError | undefined {
  for (const { option, address } of addresses) {
    const lacks = [
      ...tokens === "off" ? ["tokens"] : [],
      ...tls === "off" ? ["TLS"] : [],
    ];
    if (lacks.length === 0 || isLocalAddress(address)) continue;
    const waivers = lacks.map((each) => `--${each.toLowerCase()} disabled`);
    const options = lacks.map((each) => `${each.toLowerCase()}Disabled: true`);
    return notAccepted(
      option,
      `${quote(address)} is beyond loopback, which needs ${
        lacks.join(" and ")
      }. Run "conveyor access init" once, and copy the folder of this role ` +
        `to each machine as ./access. In a closed network, set ${
          waivers.join(" ")
        } instead (in a program, access: { ${options.join(", ")} })`,
    );
  }
  return undefined;
}
