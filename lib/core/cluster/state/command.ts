/**
 * Commands as the log stores them, each a serialized `conveyor.state.Command`. A command that this
 * version cannot read is returned as a reason, not thrown: it must be refused, and must not stop
 * the node.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Command } from "../../../../proto/messages/state.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { WireError } from "../../../../proto/wire.ts";
import { atLevel, commandLevel } from "./command_levels.ts";

const codec = codecNamed<Command>("conveyor.state.Command");

/** Serializes a command, for consensus to propose. */
export function encodeCommand(command: MessageInit<Command>): Uint8Array {
  return codec.encode(command);
}

/**
 * Reads a command by the rules of `level`. Returns the reason as a string if this version cannot
 * read it.
 */
export function decodeCommand(
  bytes: Uint8Array,
  level = commandLevel,
): Command | string {
  try {
    const command = codec.decode(bytes);
    const known = Object.keys(command).length === 1
      ? atLevel(command, level)
      : undefined;
    return known ?? "has a kind that this version does not know";
  } catch (error) {
    if (error instanceof WireError) return error.message;
    throw error;
  }
}
