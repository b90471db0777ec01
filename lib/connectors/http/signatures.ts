/**
 * Makes and checks the signatures of webhooks. Each scheme is an HMAC-SHA256 of a prefix and the bytes
 * of the body. The schemes differ in the prefix and in their headers.
 */
import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";
import { membersOf } from "../shared/http/http_answer.ts";
import { signatureAgeMs } from "./limits.ts";
import type { SignatureOptions } from "./signature_options.ts";

/** What the headers of a request say. A missing part is empty. */
interface Claim {
  readonly id: string;
  /** Seconds since 1970, as the sender wrote them. */
  readonly time: string;
  readonly signatures: readonly string[];
}

interface Scheme {
  /** Names the headers in errors. */
  readonly source: string;
  /** The source takes each of these. The sink writes the first. */
  readonly encodings: readonly ["hex" | "base64", ..."base64"[]];
  prefix(id: string, time: string): string;
  read(header: (name: string) => string): Claim;
  write(claim: Claim): Record<string, string>;
}

const stripe: Scheme = {
  source: "Stripe-Signature",
  encodings: ["hex"],
  prefix: (_, time) => `${time}.`,
  read(header) {
    const parts = header("stripe-signature").split(",");
    const [time = ""] = valuesAfter("t=", parts);
    return { id: "", time, signatures: valuesAfter("v1=", parts) };
  },
  write: ({ time, signatures }) => ({
    "stripe-signature": `t=${time},v1=${signatures.join(",v1=")}`,
  }),
};

const slack: Scheme = {
  source: "X-Slack-Signature or X-Slack-Request-Timestamp",
  encodings: ["hex"],
  prefix: (_, time) => `v0:${time}:`,
  read: (header) => ({
    id: "",
    time: header("x-slack-request-timestamp"),
    signatures: valuesAfter("v0=", [header("x-slack-signature")]),
  }),
  write: ({ time, signatures }) => ({
    "x-slack-request-timestamp": time,
    "x-slack-signature": `v0=${signatures[0]}`,
  }),
};

const standard: Scheme = {
  source: "Webhook-Signature, Webhook-Id or Webhook-Timestamp",
  encodings: ["base64"],
  prefix: (id, time) => `${id}.${time}.`,
  read(header) {
    // Svix sends the same values under its own name.
    const brand = header("webhook-signature") ? "webhook" : "svix";
    return {
      id: header(`${brand}-id`),
      time: header(`${brand}-timestamp`),
      signatures: valuesAfter("v1,", header(`${brand}-signature`).split(" ")),
    };
  },
  write: ({ id, time, signatures }) => ({
    "webhook-id": id,
    "webhook-timestamp": time,
    "webhook-signature": `v1,${signatures.join(" v1,")}`,
  }),
};

function hmacIn(name: string): Scheme {
  return {
    source: name,
    encodings: ["hex", "base64"],
    prefix: () => "",
    read: (header) => ({
      id: "",
      time: "",
      signatures: [header(name).replace(/^sha256=/, "")],
    }),
    write: ({ signatures }) => ({ [name]: `sha256=${signatures[0]}` }),
  };
}

/** The id of a message, if the scheme signs one. */
export interface SignedId {
  readonly text: string;
  /** True if no other message has this id. A retry can have another body, as with Stripe's `pending_webhooks`. */
  readonly isUnique: boolean;
}

export type Verdict =
  | { readonly kind: "refused"; readonly reason: string; readonly isOld?: true }
  | { readonly kind: "valid"; readonly id: SignedId | undefined }
  /** Slack tests the URL, and wants this text back. */
  | { readonly kind: "challenge"; readonly challenge: string };

export class Signatures {
  readonly #scheme: Scheme;
  readonly #keys: readonly Buffer[];
  /** Undefined if the scheme signs no time. */
  readonly #ageMsMax: number | undefined;

  constructor(
    options: SignatureOptions & { readonly max_age?: number | undefined },
  ) {
    const { scheme, max_age: ageMs = signatureAgeMs } = options;
    this.#scheme = scheme === "hmac"
      ? hmacIn(options.header!)
      : { stripe, slack, standard }[scheme];
    this.#ageMsMax = scheme === "hmac" ? undefined : ageMs;
    this.#keys = [options.secret, ...options.other_secrets].map((secret) =>
      scheme === "standard"
        ? Buffer.from(secret.replace(/^whsec_/, ""), "base64")
        : Buffer.from(secret)
    );
  }

  /** The headers for a request, with a signature for each key. */
  sign(id: string, body: Uint8Array, nowMs: number): Record<string, string> {
    const { encodings, write } = this.#scheme;
    const time = `${Math.floor(nowMs / 1_000)}`;
    const signatures = this.#hmacs(id, time, body)
      .map((hmac) => hmac.toString(encodings[0]));
    return write({ id, time, signatures });
  }

  /**
   * One signature must fit one key. The time of a comparison does not show how near a signature is.
   * `sent` is the body before decompression, because senders differ in which bytes they sign.
   */
  check(
    headers: Pick<Headers, "get">,
    body: Uint8Array,
    nowMs: number,
    sent: Uint8Array = body,
  ): Verdict {
    const scheme = this.#scheme;
    const { id, time, signatures } = scheme
      .read((name) => headers.get(name) ?? "");
    const hmacs = this.#hmacs(id, time, body);
    if (sent !== body) hmacs.push(...this.#hmacs(id, time, sent));
    const expected = hmacs.flatMap((hmac) =>
      scheme.encodings.map((name) => Buffer.from(hmac.toString(name)))
    );
    const isSigned = signatures.map((text) => Buffer.from(text)).some((given) =>
      expected.some((each) =>
        each.length === given.length && timingSafeEqual(each, given)
      )
    );
    const ageMsMax = this.#ageMsMax;
    if (!isSigned || ageMsMax !== undefined && !/^\d{1,15}$/.test(time)) {
      const reason = `The header ${scheme.source} is missing or wrong`;
      return { kind: "refused", reason };
    }
    const age = Math.floor(nowMs / 1_000) - Number(time);
    if (ageMsMax !== undefined && Math.abs(age) * 1_000 > ageMsMax) {
      const found = age > 0 ? `${age} s old` : `${-age} s in the future`;
      const reason = `The signature is ${found}, and "max_age" is ${
        ageMsMax / 1_000
      } s: check the clocks`;
      return { kind: "refused", reason, isOld: true };
    }
    if (scheme === stripe) {
      // Other senders use this scheme for bodies whose `id` names an order, say, and not the message.
      const { id } = membersOf({ body });
      return valid(id, typeof id === "string" && id.startsWith("evt_"));
    }
    if (scheme !== slack) return valid(id, true);
    const { type, challenge, event_id: eventId } = membersOf({ body });
    return type === "url_verification" && typeof challenge === "string"
      ? { kind: "challenge", challenge }
      : valid(eventId, true);
  }

  /** True if the request has a signature of this scheme, right or wrong. */
  isClaimed(headers: Headers): boolean {
    const { signatures } = this.#scheme.read((name) => headers.get(name) ?? "");
    return signatures.some((each) => each !== "");
  }

  #hmacs(id: string, time: string, body: Uint8Array): Buffer[] {
    // Each character of a header is one byte of the request.
    const prefix = Buffer.from(this.#scheme.prefix(id, time), "latin1");
    return this.#keys.map((key) =>
      createHmac("sha256", key).update(prefix).update(body).digest()
    );
  }
}

function valid(text: unknown, isUnique: boolean): Verdict {
  const hasId = typeof text === "string" && text !== "";
  return { kind: "valid", id: hasId ? { text, isUnique } : undefined };
}

function valuesAfter(start: string, parts: readonly string[]): string[] {
  return parts.map((part) => part.trim())
    .filter((part) => part.startsWith(start))
    .map((part) => part.slice(start.length));
}
