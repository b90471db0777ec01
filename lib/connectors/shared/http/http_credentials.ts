/** Checks the credentials of a request. The time of a comparison reveals no secret. */
import type { PortLogin } from "./http_options.ts";
import { RefusedRequest } from "./refused_request.ts";
import type { Sender } from "./request_tally.ts";

/** A form of the header `Authorization`. */
interface Scheme {
  readonly noun: string;
  readonly challenge: string;
  /** Its group must equal `secret`. */
  readonly form: RegExp;
  readonly secret: string;
}

export class PortCredentials {
  readonly #schemes: Scheme[] = [];

  constructor({ token, username, password }: PortLogin) {
    // Some senders read only the first challenge, and send their login only after it.
    if (username !== undefined) {
      this.#schemes.push({
        noun: "Basic login",
        challenge: 'Basic realm="webhook", charset="UTF-8"',
        form: /^basic +([^ =]+)=*$/i,
        secret: new TextEncoder().encode(`${username}:${password}`)
          .toBase64({ omitPadding: true }),
      });
    }
    if (token !== undefined) {
      this.#schemes.push({
        noun: "bearer token",
        challenge: "Bearer",
        form: /^bearer +(.+)$/i,
        secret: token,
      });
    }
  }

  /** The value of `WWW-Authenticate`. */
  get challenge(): string {
    return this.#schemes.map((each) => each.challenge).join(", ") || "Bearer";
  }

  /** True if the value of `Authorization` is right, or if none is needed. */
  admits(header: unknown): boolean {
    return this.#schemes.length === 0 || this.#schemeOf(header) !== undefined;
  }

  /** Refuses a request without the credentials, and that of a web page without a token or a signature. */
  require(headers: Headers, isSigned = false): void {
    if (this.#schemes.length > 0) {
      const scheme = this.#schemeOf(headers.get("authorization"));
      if (scheme === undefined) {
        const needed = this.#schemes.map(({ noun }) => noun).join(" or ");
        throw new RefusedRequest(401, `The ${needed} is missing or wrong`);
      }
      // A browser adds a Basic login that it remembers to the posts of any page.
      if (scheme.challenge === "Bearer") return;
    }
    // Otherwise any web page could post to a port on its visitor's machine.
    if (!isSigned && headers.get("origin") !== null) {
      throw new RefusedRequest(403, 'Requests of web pages need a "token"');
    }
  }

  /** Guesses who has made a refused request. `isSigned` is undefined if the port needs no signature. */
  senderOf(
    { method, headers }: Request,
    hasPath: boolean,
    isSigned?: boolean,
  ): Sender {
    const header = headers.get("authorization") ?? "";
    if (method !== "POST" && method !== "PUT") return "stranger";
    if (isSigned || this.#schemeOf(header)) return "familiar";
    const hasForm = this.#schemes.length === 0
      ? isSigned === undefined && !headers.has("origin")
      : this.#schemes.some(({ form }) => form.test(header));
    return hasPath && hasForm ? "plausible" : "unknown";
  }

  /** The scheme whose secret the header has. */
  #schemeOf(header: unknown): Scheme | undefined {
    return this.#schemes.find(({ form, secret }) =>
      isSecret(form.exec(String(header))?.[1] ?? "", secret)
    );
  }
}

/** The number of steps depends only on the length of `given`. */
function isSecret(given: string, secret: string): boolean {
  let difference = given.length ^ secret.length;
  for (let at = 0; at < given.length; at++) {
    difference |= given.charCodeAt(at) ^ secret.charCodeAt(at % secret.length);
  }
  return difference === 0;
}
