/** The command that creates a token. It works on the tokens file, and needs no router. */
import { existsSync } from "node:fs";
import { invalidArgument } from "../../base/errors.ts";
import { NamePatterns } from "../../base/name_patterns.ts";
import type { Role } from "../../net/access/roles.ts";
import {
  brokenLimit,
  newToken,
  parseTokensFile,
  tokenLine,
} from "../../net/access/tokens_file.ts";
import type { Call } from "../command.ts";
import { appendText } from "../../apply/files.ts";
import { requirePermissions } from "../../apply/require_permissions.ts";

export async function create(
  { words: [name = ""], flags, read, say, note }: Call,
): Promise<void> {
  if (!/^[\p{L}\p{N}_.@/:-]{1,80}$/u.test(name)) {
    const rule = "must have 1 to 80 letters, digits, or any of _.@/:-";
    throw invalidArgument("NAME", rule, name);
  }
  const role = flags.text("role") as Role;
  const list = flags.text("only");
  const broken = list === undefined ? undefined : brokenLimit(role, list);
  if (broken !== undefined) throw invalidArgument("--only", broken, list);
  const only = list === undefined ? undefined : NamePatterns.of(list);
  const path = flags.text("tokens-file")!;
  if (path === "-") {
    throw invalidArgument("--tokens-file", "must be a file", path);
  }
  requirePermissions({ read: [path], write: [path] });
  const before = existsSync(path) ? await read(path) : "";
  // A mistyped path must not damage another file.
  parseTokensFile("--tokens-file", before);
  const token = newToken();
  const gap = before === "" || before.endsWith("\n") ? "" : "\n";
  await appendText(path, gap + tokenLine(token, { role, name, only }));
  const limits = only ? `, limited to ${only},` : "";
  note(
    `Added ${role} "${name}"${limits} to ${path}. The token is shown only once.`,
  );
  say(token);
}
