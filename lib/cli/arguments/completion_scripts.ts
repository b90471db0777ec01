/**
 * The completion scripts of shells. A script asks `conveyor` at each Tab, so a saved script stays
 * right after an update.
 */
import { invalidArgument } from "../../base/errors.ts";
import type { Completion } from "./completion.ts";

/** The first argument of a script's request. The typed words follow it. */
export const completionRequest = "__complete";

const files = ":files";

/** The answer to a script: a line for each word, with a tab before its help. */
export function completionAnswer(found: Completion): string {
  if (found === "files") return `${files}\n`;
  return found.map(([word, help]) => `${word}\t${help}\n`).join("");
}

// COMP_WORDS is not used, because bash splits it at the colons of a URL.
const bash = `_conveyor() {
  local line=\${COMP_LINE:0:COMP_POINT} typed word help
  read -ra typed <<<"$line"
  [[ $line == *" " ]] && typed+=("")
  COMPREPLY=()
  while read -r word help; do
    if [[ $word == ${files} ]]; then compopt -o default 2>/dev/null; else COMPREPLY+=("$word"); fi
  done < <(conveyor ${completionRequest} "\${typed[@]:1}" 2>/dev/null)
}
complete -F _conveyor conveyor`;

const zsh = `_conveyor() {
  local -a found
  found=(\${(f)"$(conveyor ${completionRequest} "\${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if [[ $found == ${files} ]]; then _files; return; fi
  found=(\${\${found%$'\\t'}/$'\\t'/:})
  _describe conveyor found
}
compdef _conveyor conveyor`;

const fish = `function __conveyor
  set -l begun (commandline -ct)
  set -l found (conveyor ${completionRequest} (commandline -opc)[2..] "$begun" 2>/dev/null)
  if test "$found" = ${files}
    __fish_complete_path "$begun"
  else
    string join -- \\n $found
  end
end
complete -c conveyor -f -a '(__conveyor)'`;

const scripts = new Map(Object.entries({ bash, zsh, fish }));

/** The script for a shell. An unknown shell is InvalidArgument. */
export function completionScript(shell: string): string {
  const script = scripts.get(shell);
  if (script !== undefined) return script;
  const rule = `must be one of ${[...scripts.keys()].join(", ")}`;
  throw invalidArgument("shell", rule, shell);
}
