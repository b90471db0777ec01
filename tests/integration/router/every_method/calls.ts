/**
 * Calls to one server that check the answer or the refusal. Each call is recorded, so that a method without
 * a call is found.
 */
import { assertObjectMatch } from "@std/assert";
import type { Code } from "../../../../lib/base/errors.ts";
import { Channel } from "../../../../lib/core/net/channel.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Method } from "../../../../proto/service.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import { Conversation } from "../../../fixtures/net/conversation.ts";

/** Paths of the methods, and whether a call of them succeeded. */
export type Called = Map<string, boolean>;

export class Calls implements AsyncDisposable {
  readonly #channel: Channel;
  readonly #called: Called;

  constructor(channel: Channel, called: Called) {
    this.#channel = channel;
    this.#called = called;
  }

  static async of(url: string, called: Called): Promise<Calls> {
    return new Calls(await Channel.connect(url), called);
  }

  /** Checks that the answer, or the first one of a stream, contains the expected fields. */
  async answers<I, O>(
    method: Method<I, O>,
    request: MessageInit<I>,
    expected: object = {},
  ): Promise<O> {
    const [answer] = await this.stream(method, [request], () => true);
    assertObjectMatch(
      answer as Record<string, unknown>,
      expected as Record<string, unknown>,
      method.path,
    );
    return answer!;
  }

  /** Checks that the call fails with this code. */
  async refuses<I, O>(
    code: Code,
    method: Method<I, O>,
    ...requests: MessageInit<I>[]
  ): Promise<void> {
    await rejection(this.#answers(method, requests), code);
    this.#called.set(method.path, this.#called.get(method.path) ?? false);
  }

  /** Answers to these requests: all of them, or those up to the first that passes `enough`. */
  async stream<I, O>(
    method: Method<I, O>,
    requests: readonly MessageInit<I>[],
    isEnough?: (answer: O) => boolean,
  ): Promise<O[]> {
    const answers = await this.#answers(method, requests, isEnough);
    this.#called.set(method.path, true);
    return answers;
  }

  /** A stream on which every request gets one answer. */
  talk<I, O>(method: Method<I, O, "bidi">): Conversation<I, O> {
    this.#called.set(method.path, true);
    return new Conversation(this.#channel, method);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#channel.close();
  }

  async #answers<I, O>(
    method: Method<I, O>,
    requests: readonly MessageInit<I>[],
    isEnough: (answer: O) => boolean = () => false,
  ): Promise<O[]> {
    if (isUnary(method)) {
      return [(await this.#channel.unary(method, requests[0]!)).message];
    }
    const sent = async function* () {
      yield* requests;
    };
    const answers: O[] = [];
    for await (const answer of this.#channel.stream(method, sent())) {
      answers.push(answer);
      if (isEnough(answer)) break;
    }
    return answers;
  }
}

function isUnary<I, O>(
  method: Method<I, O>,
): method is Method<I, O, "unary"> {
  return method.kind === "unary";
}
