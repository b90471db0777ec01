/**
 * A pod belongs to a team, so it must never see the token of a router or of another sidecar. Its sidecar makes a
 * secret at each start, and routers call it with that. Other sidecars get a token for one service, made from the secret.
 */
import { randomBytes } from "node:crypto";
import { NamePatterns } from "../../../base/name_patterns.ts";
import { serviceNameIn, serviceToken } from "../../../base/service_token.ts";
import { type Caller, tokenKey } from "./tokens_file.ts";

export class SidecarSecret {
  readonly text: string = randomBytes(32).toString("base64url");
  /** By `tokenKey`. Only holders of the secret can make a token that is added. */
  readonly #callers = new Map<string, Caller>([
    [tokenKey(this.text), { role: "node", name: "a router" }],
  ]);

  callerOf(token: string): Caller | undefined {
    const key = tokenKey(token), known = this.#callers.get(key);
    if (known !== undefined) return known;
    const name = serviceNameIn(token);
    if (tokenKey(serviceToken(this.text, name)) !== key) return undefined;
    const only = NamePatterns.exactly(name);
    this.#callers.set(key, { role: "sidecar", name: "a peer", only });
    return this.#callers.get(key);
  }
}
