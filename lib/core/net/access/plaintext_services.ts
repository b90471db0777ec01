// Pure
/** Decides which services and sidecars a process with TLS does not call, because their records would cross a network in plain text. */
import { isLocalUrl } from "../../../base/address_forms.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { ProtectingSettings } from "./exposure.ts";

/** Says why `url` gets no record. Undefined if it may get records. */
export type PlaintextRule = (
  url: string,
  callee: keyof typeof steps,
) => string | undefined;

export const allowsPlaintext: PlaintextRule = () => undefined;

/** The key of the rule among the options of a pool. Programs cannot set it. */
export const plaintextRuleKey: unique symbol = Symbol("plaintext rule");

export interface RuledDial {
  readonly [plaintextRuleKey]?: PlaintextRule;
}

const steps = {
  service: "Copy access/services to the service as ./access",
  sidecar:
    "Copy access/sidecars to the sidecar as ./access, and start it without --tls disabled",
  "sidecar's service":
    "Let the service serve TLS with the files of access/services, and name it with https:// in --local-services",
} as const;

export function plaintextRuleOf(
  { grpc, access }: ProtectingSettings,
): PlaintextRule {
  const isWaived = grpc?.tls === undefined || access?.unencryptedServices;
  return isWaived ? allowsPlaintext : plaintextFault;
}

function plaintextFault(
  ...[url, callee]: Parameters<PlaintextRule>
): string | undefined {
  const isPlain = URL.parse(url)?.protocol === "http:";
  if (!isPlain || isLocalUrl(url)) return undefined;
  return `${quote(url)} is beyond loopback, which needs TLS. ` +
    `${steps[callee]}. ` +
    '"conveyor access renew" writes that folder. In a closed network, ' +
    "give routers and sidecars CONVEYOR_UNENCRYPTED_SERVICES=allowed instead";
}

/** Throws FailedPrecondition if the rule has found a fault. */
export function requireNoPlaintext(
  action: string,
  fault: string | undefined,
): void {
  if (fault === undefined) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot ${action}: ${fault}`,
  );
}
