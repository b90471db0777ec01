/** Knows the callers of one router or sidecar, and whether a caller without a role is served. */
import {
  type CallMetadata,
  type ConveyorError,
  invalidArgument,
  notAccepted,
  quote,
} from "../../../base/errors.ts";
import { booleanOption, requiredObject } from "../../../base/options.ts";
import { type NameFacts, noFacts, Reach } from "./reach.ts";
import type { SidecarSecret } from "./sidecar_secret.ts";
import { showsSeries } from "./shown_answers.ts";
import { allNames } from "../../../base/name_patterns.ts";
import { readerRoles, type Role } from "./roles.ts";
import {
  type Caller,
  type Callers,
  certificateKey,
  readTokensFile,
  tokenKey,
} from "./tokens_file.ts";
import { optionNames } from "../../../base/unknown_options.ts";

/** Who may call a router or a sidecar, and its own token. */
export interface AccessOptions {
  /** The text of a tokens file. Without it, the process listens on loopback. @default none */
  readonly tokens?: string;
  /**
   * False while a cluster changes over to tokens: a call without its role is logged, and served.
   * @default true if `tokens` is set
   */
  readonly required?: boolean;
  /** True if `/metrics` needs the token of a viewer. @default true if tokens are required */
  readonly requiredForMetrics?: boolean;
  /** A token with the role `node`, or `sidecar` in a sidecar. It is sent to routers and sidecars, never to services. @default none */
  readonly nodeToken?: string;
  /** True to serve every caller without a token, also from other machines: for a closed network or a mesh. @default false */
  readonly tokensDisabled?: boolean;
  /** True to serve other machines without TLS: for a closed network or a mesh. @default false */
  readonly tlsDisabled?: boolean;
  /** True to call services and sidecars beyond loopback without TLS, although this process has TLS. @default false */
  readonly unencryptedServices?: boolean;
}

export const accessNames: readonly string[] = optionNames<AccessOptions>({
  tokens: true,
  required: true,
  requiredForMetrics: true,
  nodeToken: true,
  tokensDisabled: true,
  tlsDisabled: true,
  unencryptedServices: true,
});

/** The credentials of a caller. */
export interface Credentials {
  /** The header `authorization`. */
  readonly authorization: string | undefined;
  /** The names in its verified certificate. */
  readonly certificateNames?: () => readonly string[];
}

/** The header with which a sidecar passes on a call without a token. The sidecar's certificate then does not count. */
export const anonymous = "None";

const bearerForm = /^Bearer +(\S+)$/i;

/** The token of a call. Empty if it has none. */
export function bearerOf({ authorization }: CallMetadata): string {
  return bearerForm.exec(`${authorization?.[0]}`)?.[1] ?? "";
}

export class Access {
  /** True if a caller without a token or a known certificate is refused. */
  readonly isRequired: boolean;
  /** True if the operator has said that no caller needs a token. */
  readonly tokensDisabled: boolean;
  /** Undefined if neither the operator nor the tokens decide it. */
  #isRequiredForMetrics: boolean | undefined;
  /** A router sets them when it has its state. */
  facts: NameFacts = noFacts;
  /** A sidecar sets it. */
  secret: Pick<SidecarSecret, "callerOf"> | undefined;
  /** The dashboard sets it. */
  onNewTokens: (() => void) | undefined;
  /** Why a line of the tokens file is not in use. */
  tokensFault: string | undefined;
  #callers: Callers | undefined;

  /** Checks the options. InvalidArgument names the invalid one. */
  constructor(options: AccessOptions = {}) {
    const { tokens } = requiredObject("access", options);
    const fault = tokens === undefined ? undefined : this.setTokens(tokens);
    if (fault) throw fault;
    this.tokensDisabled = waiverOption("tokensDisabled", options, {
      "access.tokens": tokens,
    });
    const demand = (
      name: "required" | "requiredForMetrics",
      fallback: boolean,
    ): boolean => {
      const isSet = booleanOption(`access.${name}`, options[name], fallback);
      if (!isSet || this.hasTokens) return isSet;
      throw notAccepted(`access.${name}`, 'needs "access.tokens" too');
    };
    this.isRequired = demand("required", this.hasTokens);
    this.#isRequiredForMetrics = options.requiredForMetrics === undefined
      ? this.isRequired || undefined
      : demand("requiredForMetrics", false);
  }

  /** Lets `/metrics` need a token, unless the operator has said otherwise. */
  closeMetrics(): void {
    this.#isRequiredForMetrics ??= true;
  }

  /** True if there is a tokens file. Without one, tokens are ignored. */
  get hasTokens(): boolean {
    return this.#callers !== undefined;
  }

  /** Replaces all callers by those of the valid lines, so that a typo delays no revocation. Returns the error of an invalid line. */
  setTokens(tokens: string): ConveyorError | undefined {
    if (typeof tokens !== "string") {
      const rule = "must be the text of a tokens file";
      throw invalidArgument("access.tokens", rule, tokens);
    }
    const { callers, fault } = readTokensFile(tokens);
    this.#callers = callers;
    this.tokensFault = fault;
    this.onNewTokens?.();
    return fault === undefined
      ? undefined
      : notAccepted("access.tokens", fault);
  }

  /** The owner of `token`, or undefined. Do not keep the answer: tokens can be revoked. */
  callerOfToken(token: string): Caller | undefined {
    return this.#callers?.get(tokenKey(token)) ?? this.secret?.callerOf(token);
  }

  /** Why a request with this header may not read `/metrics`. Undefined if it may. */
  metricsRefusal(authorization: string | undefined): string | undefined {
    if (!this.#isRequiredForMetrics) return undefined;
    return missingRole(readerRoles, this.identify({ authorization }));
  }

  /** Says which series a request with this header may see. Undefined if it may see all. */
  metricsFilter(
    authorization: string | undefined,
  ): ((series: string) => boolean) | undefined {
    const caller = this.identify({ authorization });
    const reach = typeof caller === "string" ? undefined : this.reachOf(caller);
    return reach && ((series) => showsSeries(series, reach));
  }

  /** What a limited caller is served. That is everything while tokens are optional. Undefined if it has no limits. */
  reachOf({ only }: Caller): Reach | undefined {
    return only && new Reach(this.isRequired ? only : allNames, this.facts);
  }

  /** The caller, or why it is unknown. If there is a token, the certificate does not count. */
  identify({ authorization, certificateNames }: Credentials): Caller | string {
    if (authorization === anonymous) return "it has no token";
    if (authorization !== undefined) {
      const token = bearerForm.exec(authorization)?.[1];
      if (token === undefined) return 'its authorization is not "Bearer TOKEN"';
      return this.callerOfToken(token) ?? "its token is not in the tokens file";
    }
    const names = certificateNames?.() ?? [];
    for (const name of names) {
      const caller = this.#callers?.get(certificateKey(name));
      if (caller !== undefined) return caller;
    }
    if (names.length === 0) return "it has no token";
    const name = quote(names[0]);
    return `it has no token, and its certificate ${name} is not in the tokens file`;
  }
}

/** Reads a waiver. Throws InvalidArgument if an option of `waived` is set too. */
export function waiverOption(
  name: "tokensDisabled" | "tlsDisabled",
  options: AccessOptions | undefined,
  waived: { readonly [option: string]: unknown },
): boolean {
  const isSet = booleanOption(`access.${name}`, options?.[name], false);
  const other = Object.keys(waived).find((key) => waived[key] !== undefined);
  if (!isSet || other === undefined) return isSet;
  throw notAccepted(
    `access.${name}`,
    `it disables what "${other}" turns on; remove one of the two`,
  );
}

/** Says which role a caller needs and lacks. Undefined if it has one of `permitted`. */
export function missingRole(
  permitted: readonly Role[],
  caller: ReturnType<Access["identify"]>,
): string | undefined {
  const isKnown = typeof caller !== "string";
  if (isKnown && permitted.includes(caller.role)) return undefined;
  const needed = permitted.join(", ").replace(/, (\w+)$/, " or $1");
  return `the call needs the role ${needed}, but ${
    isKnown ? `${quote(caller.name)} has the role ${caller.role}` : caller
  }`;
}
