/** The command that creates a token. It works on the tokens file, and needs no router. */
import { existsSync } from "node:fs";
import { invalidArgument, notAccepted } from "../../../base/errors.ts";
import { NamePatterns } from "../../../base/name_patterns.ts";
import {
  foundFolder,
  hasFile,
} from "../../../core/net/access/access_folder.ts";
import type { Role } from "../../../core/net/access/roles.ts";
import {
  brokenLimit,
  newToken,
  parseTokensFile,
  tokenLine,
} from "../../../core/net/access/tokens_file.ts";
import type { Call } from "../../command.ts";
import { appendText } from "../../../pipelines/files/files.ts";
import { requirePermissions } from "../../../pipelines/files/require_permissions.ts";

export async function create(
  { words: [name = ""], flags, session, read, say, note }: Call,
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
  const paths = tokensFiles(flags.text("tokens-file"), session.accessDir);
  requirePermissions({ read: paths, write: paths });
  const token = newToken();
  for (const path of paths) {
    const before = existsSync(path) ? await read(path) : "";
    // A mistyped path must not damage another file.
    parseTokensFile("--tokens-file", before);
    const gap = before === "" || before.endsWith("\n") ? "" : "\n";
    await appendText(path, gap + tokenLine(token, { role, name, only }));
  }
  const limits = only ? `, limited to ${only},` : "";
  note(
    `Added ${role} "${name}"${limits} to ${
      paths.join(" and ")
    }. The token is shown only once.`,
  );
  say(token);
}

/** The named file, or those of the routers and the sidecars in the access folder. */
function tokensFiles(named: string | undefined, accessDir: string): string[] {
  if (named === "-") {
    throw invalidArgument("--tokens-file", "must be a file", named);
  }
  if (named !== undefined) return [named];
  const found = (["routers", "sidecars"] as const)
    .flatMap((role) => foundFolder(role, accessDir)?.tokens ?? []).filter(
      hasFile,
    );
  if (found.length > 0) return [...new Set(found)];
  throw notAccepted(
    "--tokens-file",
    `it must be set, because ${accessDir} has no tokens file. "conveyor access init" creates one`,
  );
}
