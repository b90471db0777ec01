/** Knows the callers of one router or sidecar, and whether a caller without a role is served. */
import { invalidArgument } from "../../base/errors.ts";
import { booleanOption, requiredObject } from "../../base/options.ts";
import {
  type Caller,
  type Callers,
  parseTokensFile,
  tokenKey,
} from "./tokens_file.ts";

/** Who may call a router or a sidecar. */
export interface AccessOptions {
  /** The text of a tokens file. Without it, every caller may do everything. @default none */
  readonly tokens?: string;
  /**
   * False while a cluster changes over to tokens: a caller without a token may still do everything.
   * @default true if `tokens` is set
   */
  readonly required?: boolean;
}

export class Access {
  /** True if a caller without a token or a known certificate is refused. */
  readonly isRequired: boolean;
  #callers: Callers | undefined;

  /** Checks the options. InvalidArgument names the invalid one. */
  constructor(options: AccessOptions = {}) {
    const { tokens, required } = requiredObject("access", options);
    const hasTokens = tokens !== undefined;
    this.isRequired = booleanOption("access.required", required, hasTokens);
    if (!hasTokens && !this.isRequired) return;
    if (typeof tokens !== "string") {
      const rule = "must be the text of a tokens file";
      throw invalidArgument("access.tokens", rule, tokens);
    }
    this.#callers = parseTokensFile("access.tokens", tokens);
  }

  /** True if there is a tokens file. Without one, tokens are ignored. */
  get hasTokens(): boolean {
    return this.#callers !== undefined;
  }

  /** The owner of `token`, or undefined. Do not keep the answer: tokens can be revoked. */
  callerOfToken(token: string): Caller | undefined {
    return this.#callers?.get(tokenKey(token));
  }
}
