/** Sends the requests of a sink, and reads from each answer what became of its records. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { replaces } from "../../base/seen_cuts.ts";
import type { WriteCall } from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import {
  type Answer,
  answerError,
  codeOfAnswer,
} from "../shared/http/http_answer.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import type { HttpSinkOptions } from "./definition.ts";
import { hiddenFailureOf } from "./hidden_failure.ts";
import { unansweredKeysMax } from "./limits.ts";

/** Sends one request. `key` is its idempotency key. */
export type Post = (
  body: Uint8Array,
  key: string,
  call: WriteCall,
  token?: string,
) => Promise<Answer>;

/** A server sends these after it has stored a POST, and also if it wants a login. */
const resultRedirects: readonly number[] = [302, 303];
const conflict = 409;

export class Sender {
  readonly #post: Post;
  readonly #options: HttpSinkOptions;
  /** The keys of the requests that the server may still be working on. */
  readonly #unanswered = new Set<string>();
  /** Once this is set, the sink sends nothing more. */
  #stop: ConveyorError | undefined;

  constructor(post: Post, options: HttpSinkOptions) {
    this.#post = post;
    this.#options = options;
  }

  /**
   * Resolves with an error if the records must become dead letters without a repeat, because the server may have
   * stored some of them. Otherwise it throws as a driver does.
   */
  async send(
    body: Uint8Array,
    keys: readonly Uint8Array[],
    call: WriteCall,
  ): Promise<ConveyorError | undefined> {
    if (this.#stop) throw this.#stop;
    const key = digest(keys);
    const answer = await this.#post(body, key, {
      ...call,
      lostAnswer: (cause) => {
        this.#noteUnanswered(key);
        call.lostAnswer?.(cause);
      },
    });
    const isStored = this.#options.stored_statuses.includes(answer.status);
    if (!isStored && !answer.ok) throw this.#failure(answer, key, keys.length);
    this.#unanswered.delete(key);
    const hiddenFailure = isStored ? undefined : hiddenFailureOf(answer, body);
    if (hiddenFailure === undefined) return undefined;
    return advised(
      answerError(answer, Code.InvalidArgument, hiddenFailure),
      `If the server stores records with such an answer, set ${
        storedOption(answer)
      }`,
    );
  }

  #failure(answer: Answer, key: string, count: number): ConveyorError {
    const { status } = answer;
    const { dead_letter_statuses: refusals, method } = this.#options;
    if (refusals.includes(status)) {
      return answerError(answer, Code.InvalidArgument);
    }
    if (resultRedirects.includes(status) && !replaces(method)) {
      return this.#stop = advised(
        answerError(answer, Code.FailedPrecondition),
        `The server has stored the request, or wants a login, so the sink has stopped. If it has stored it, set ${
          storedOption(answer)
        }. Otherwise mend the login. After an edit of its options, or a restart of the router, the sink sends that request once more`,
      );
    }
    if (status === conflict && this.#unanswered.has(key)) {
      // The halves of a batch would have other keys, so the server would store them too.
      return advised(
        answerError(answer, count > 1 ? Code.Unavailable : unknownFault),
        'An earlier attempt got no answer, and may still run. If the conflict stays, set "dead_letter_statuses: [409]"',
      );
    }
    return answerError(answer, codeOfAnswer(answer));
  }

  #noteUnanswered(key: string): void {
    const keys = this.#unanswered.add(key);
    if (keys.size > unansweredKeysMax) keys.delete(keys.values().next().value!);
  }
}

function storedOption({ status }: Answer): string {
  return `"stored_statuses: [${status}]"`;
}

function advised(error: ConveyorError, advice: string): ConveyorError {
  return new ConveyorError(error.code, `${error.message}. ${advice}`);
}
