/**
 * Lets a test shorten the pause between two polls, so that it does not wait for seconds. Never use it for a
 * lease or a timeout: a busy machine would then miss them.
 */
import { permittedVariable } from "./permissions.ts";

export const shortPollsVariable = "CONVEYOR_TEST_SHORT_POLLS";

/** The pause of a poll: `ms`, or a fifth of it in a test with short polls. */
export function pollMs(ms: number): number {
  return permittedVariable(shortPollsVariable) ? ms / 5 : ms;
}

/** The variables with which a new thread or process polls like this one. */
export function pollVariables(): Record<string, string> {
  const value = permittedVariable(shortPollsVariable);
  return value ? { [shortPollsVariable]: value } : {};
}
