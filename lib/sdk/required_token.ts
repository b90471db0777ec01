/** The option `requiredToken`. A service checks each call when its headers arrive, before it reads a message. */
import { createHash, timingSafeEqual } from "node:crypto";
import { healthService } from "../../proto/services.ts";
import { plainClient } from "../base/address_forms.ts";
import { Code, notAccepted } from "../base/errors.ts";
import { requireToken } from "../core/net/channel_options.ts";
import { RareWarnings } from "../core/net/rare_warnings.ts";
import { headerGate, type Refusal } from "../core/net/rpc/header_gate.ts";
import type { ConnectorOptions } from "./serve.ts";

/** Returns the tokens that are valid now. Throws if there is none. */
export type ValidTokens = () => readonly string[];

const field = "requiredToken";
const openPaths = `/${healthService.name}/`;

const refusals = {
  missing:
    'The service requires a token, and the call has none. Call it by a stage with "url" and "token". A sidecar sends no token',
  wrong:
    'The service does not accept the token of the call. The stage\'s "token" must match the service\'s "requiredToken"',
  // The error of the function can quote a secret, so the caller does not get its text.
  unchecked: 'The service cannot read its "requiredToken". See its log',
};

/** Checks the option. Returns undefined if the service requires no token. */
export function requiredTokenOption(
  options: ConnectorOptions,
): ValidTokens | undefined {
  // The value `undefined` is refused below. An unset variable must not open the service.
  if (!(field in options)) return undefined;
  if (options.register !== undefined) {
    throw notAccepted(
      field,
      'cannot be combined with "register", because routers send no token to a registered service; remove "register", and give the stage "url" and "token"',
    );
  }
  const given = options.requiredToken;
  const tokens = tokensIn(
    typeof given === "function" ? given.call(options) : given,
  );
  return typeof given === "function"
    ? () => tokensIn(given.call(options))
    : () => tokens;
}

function tokensIn(value: unknown): readonly string[] {
  if (!Array.isArray(value)) return [requireToken(value, field)];
  if (value.length === 0) {
    throw notAccepted(field, "must have at least one token, found none");
  }
  return Array.from(value, (each, at) => requireToken(each, `${field}[${at}]`));
}

/** Refuses each call without a valid token, except health checks. */
export function tokenGate(
  validTokens: ValidTokens,
  report: (where: string, error: unknown) => void,
): ReturnType<typeof headerGate> {
  const warnings = new RareWarnings();
  return headerGate(({ path, peer, header }) => {
    if (path.startsWith(openPaths)) return undefined;
    let tokens: readonly string[];
    try {
      tokens = validTokens();
    } catch (error) {
      report(path, error);
      return refusal("unchecked");
    }
    const given = /^bearer +(.+)$/i.exec(header("authorization") ?? "")?.[1];
    if (given !== undefined && isOneOf(given, tokens)) return undefined;
    const token = given === undefined ? "missing" : "wrong";
    const client = plainClient(peer).replace(/:\d+$/, "");
    warnings.warn("Call refused", { client, path, token });
    return refusal(token);
  });
}

function refusal(reason: keyof typeof refusals): Refusal {
  return { code: Code.Unauthenticated, message: refusals[reason] };
}

/** Compares hashes, so the time shows neither the text nor the length of a token. */
function isOneOf(given: string, tokens: readonly string[]): boolean {
  const hash = hashOf(given);
  return tokens.filter((each) => timingSafeEqual(hashOf(each), hash)).length >
    0;
}

function hashOf(token: string): Uint8Array {
  return createHash("sha256").update(token).digest();
}
