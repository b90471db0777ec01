/** The options `username` and `password` of connectors. */
import { optional, secret, text } from "../contract/option.ts";

export const loginFields = {
  username: optional(text(), "The user to log in as."),
  password: secret(
    optional(text("must be a text", () => true), "The password of the user."),
  ),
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
