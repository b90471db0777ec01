/**
 * Answers of the state machine, as bytes that consensus returns to the proposer. Each is one
 * serialized `conveyor.state.Answer`. A refusal becomes the error that the caller gets.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Answer, Refusal } from "../../../../proto/messages/state.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { ConveyorError } from "../../../base/errors.ts";

const codec = codecNamed<Answer>("conveyor.state.Answer");

/** Serializes an answer. */
export function encodeAnswer(answer: MessageInit<Answer>): Uint8Array {
  return codec.encode(answer);
}

/** Reads an answer that `State.apply` serialized. */
export function decodeAnswer(bytes: Uint8Array): Answer {
  return codec.decode(bytes);
}

/**
 * Turns a refusal into an error that names the attempted action, such as `register service "a"`.
 */
export function refusalError(action: string, refusal: Refusal): ConveyorError {
  const { code, field, rule, found } = refusal;
  const description = `${rule}, found ${found}`;
  return new ConveyorError(code, `Cannot ${action}: ${field} ${description}`, {
    details: [{ field, description }],
  });
}
