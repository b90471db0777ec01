/**
 * The mechanisms of SASL. A connection never logs in a second time, because a broker refuses that if the
 * user has another name now, as after a role was renewed. A new connection replaces it.
 */
import { createHash, createHmac, pbkdf2, randomUUID } from "node:crypto";
import { quote } from "../../../base/errors.ts";
import type { BrokerConnection } from "../broker_connection.ts";
import type { Tokens, TopicOptions } from "../definition.ts";
import { saslAuthenticate, saslHandshake } from "../requests.ts";
import { ProtocolError, WrongSetup } from "./errors.ts";

/** Least iterations of SCRAM. If a broker asks for fewer, the login fails. */
const kafkaScramRoundsMin = 4_096;

export interface Login {
  readonly mechanism: string;
  /** `say` resolves with the broker's reply. */
  talk(say: (message: string) => Promise<string>): Promise<unknown>;
}

export async function loginOf(
  { sasl, tokens, oauth_extensions }: TopicOptions,
): Promise<Login | undefined> {
  if (tokens) return await tokenLogin(tokens, oauth_extensions);
  if (sasl?.mechanism !== "PLAIN") return sasl && scramLogin(sasl);
  const { mechanism, username, password } = sasl;
  return { mechanism, talk: (say) => say(`\0${username}\0${password}`) };
}

/** Resolves with the time of the session in ms. It is Infinity if the broker sets no limit. */
export async function logIn(
  connection: BrokerConnection,
  { mechanism, talk }: Login,
): Promise<number> {
  const { errorCode, mechanisms } = await saslHandshake(connection, mechanism);
  if (errorCode !== 0) {
    throw new WrongSetup(
      `Cannot log in with ${mechanism}: the broker offers ${
        mechanisms.join(", ") || "no mechanism"
      }.`,
      { cause: new ProtocolError(errorCode) },
    );
  }
  let sessionMs = 0;
  await talk(async (message) => {
    const bytes = new TextEncoder().encode(message);
    const answer = await saslAuthenticate(connection, { bytes });
    sessionMs = Number(answer.sessionMs);
    if (answer.errorCode === 0) return new TextDecoder().decode(answer.bytes);
    throw new ProtocolError(answer.errorCode, answer.errorMessage);
  });
  return sessionMs > 0 ? sessionMs : Infinity;
}

/** RFC 7628. */
async function tokenLogin(
  tokens: Tokens,
  extensions: ReadonlyMap<string, string> | undefined,
): Promise<Login> {
  const token = await tokens.get();
  const pairs = [["auth", `Bearer ${token.value}`], ...extensions ?? []];
  const message = ["n,,", ...pairs.map((pair) => pair.join("=")), "", ""];
  // The broker's words reach the log and the status, and can repeat the token.
  const hidden = (words: string) => words.replaceAll(token.value, "…");
  const talk: Login["talk"] = async (say) => {
    const reply = await say(message.join("\x01")).catch((error) => {
      if (!(error instanceof ProtocolError)) throw error;
      tokens.refused(token);
      throw new ProtocolError(error.errorCode, hidden(error.message));
    });
    // MSK answers a valid token with JSON that has no status.
    if (!/"status"\s*:/.test(reply)) return;
    tokens.refused(token);
    throw new WrongSetup(
      `The broker refuses the token with ${
        quote(hidden(reply).replaceAll('"', ""))
      }; its log has the reason`,
    );
  };
  return { mechanism: "OAUTHBEARER", talk };
}

/** RFC 5802. Kafka does not normalize the password. */
export function scramLogin(
  { mechanism, username, password }: NonNullable<TopicOptions["sasl"]>,
  nonce: string = randomUUID(),
): Login {
  const bits = Number(mechanism.slice(-3)), hash = `sha${bits}`;
  const hmac = (key: Uint8Array, text: string) =>
    createHmac(hash, key).update(text).digest();
  const name = username.replaceAll("=", "=3D").replaceAll(",", "=2C");
  const talk: Login["talk"] = async (say) => {
    const first = `n=${name},r=${nonce}`, challenge = await say(`n,,${first}`);
    const [, nonces, salt, rounds] =
      /^r=([^,]+),s=([^,]+),i=(\d+)/.exec(challenge) ?? [];
    if (!nonces?.startsWith(nonce) || Number(rounds) < kafkaScramRoundsMin) {
      throw new WrongSetup(
        `The challenge of ${mechanism} must have the client's nonce and at least ${kafkaScramRoundsMin} iterations, found ${
          quote(challenge)
        }`,
      );
    }
    const salted = await new Promise<Uint8Array>((resolve, reject) =>
      pbkdf2(
        password,
        Uint8Array.fromBase64(salt!),
        Number(rounds),
        bits / 8,
        hash,
        (error, key) => error ? reject(error) : resolve(key),
      )
    );
    const last = `c=biws,r=${nonces}`, all = `${first},${challenge},${last}`;
    const key = hmac(salted, "Client Key");
    const proof = hmac(createHash(hash).update(key).digest(), all)
      .map((byte, at) => byte ^ key[at]!);
    const [reply] = (await say(`${last},p=${proof.toBase64()}`)).split(",");
    const signature = hmac(hmac(salted, "Server Key"), all);
    if (reply === `v=${signature.toBase64()}`) return;
    throw new WrongSetup(
      `The broker must prove that it knows the password, found ${
        quote(reply!)
      }`,
    );
  };
  return { mechanism, talk };
}
