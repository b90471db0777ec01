/** The options `username` and `password` of connectors. */
import { optional, text } from "../option.ts";

export const loginFields = {
  username: optional(text()),
  password: optional(text("must be a text", () => true)),
};

export function loginConflict(
  { username, password }: Readonly<
    Record<keyof typeof loginFields, string | undefined>
  >,
): string | undefined {
  return password !== undefined && username === undefined
    ? 'has "password", which needs "username"'
    : undefined;
}
