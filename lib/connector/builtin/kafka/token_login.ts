/**
 * The mechanism OAUTHBEARER (RFC 7628). A connection never logs in a second time, because a broker refuses
 * that if the user has another name now, as after a role was renewed. A new connection replaces it.
 */
import { Buffer } from "node:buffer";
import type { SASLOptions } from "@platformatic/kafka";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { wordsOf } from "./broker_errors.ts";
import type { Tokens } from "./definition.ts";

/** Calls `noteSession` if the broker limits the time of the session. */
export async function tokenLogin(
  tokens: Tokens,
  extensions: ReadonlyMap<string, string> | undefined,
  noteSession: (ms: number) => void,
): Promise<SASLOptions> {
  const token = await tokens.get();
  const pairs = [["auth", `Bearer ${token.value}`], ...extensions ?? []];
  const message = ["n,,", ...pairs.map((pair) => pair.join("=")), "", ""];
  return {
    mechanism: "OAUTHBEARER",
    authenticate: (_mechanism, connection, send, _user, _word, _token, done) =>
      send(connection, Buffer.from(message.join("\x01")), (error, answer) => {
        // The library would take the broker's reason for a success.
        const reason = answer?.authBytes.toString() ?? "";
        const fault = error ??
          (isRefusal(reason)
            ? refusal(reason.replaceAll(token.value, "…"))
            : null);
        if (fault) {
          if (!error || error instanceof AggregateError) tokens.refused(token);
          return done(withoutToken(fault, token.value));
        }
        const sessionMs = Number(answer!.sessionLifetimeMs);
        if (sessionMs > 0) noteSession(sessionMs);
        done(null, { ...answer!, sessionLifetimeMs: 0n });
      }),
  };
}

/** MSK answers a valid token with JSON that has no status. */
function isRefusal(reason: string): boolean {
  return /"status"\s*:/.test(reason);
}

function refusal(reason: string): Error {
  return new ConveyorError(
    Code.FailedPrecondition,
    `The broker refuses the token with ${
      quote(reason.replaceAll('"', ""))
    }; its log has the reason`,
  );
}

/** The broker's words reach the log and the status, and can repeat the token. */
function withoutToken(fault: Error, token: string): Error {
  const words = wordsOf(fault);
  return words.includes(token)
    ? new ConveyorError(Code.FailedPrecondition, words.replaceAll(token, "…"))
    : fault;
}
