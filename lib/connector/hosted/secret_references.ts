/** References to secrets in the options of a connector: `${env:NAME}` and `${file:PATH}`. */

const reference = /\$\{(env|file):([^}]+)\}/g;

export function hasReference(text: string): boolean {
  return text.search(reference) >= 0;
}
