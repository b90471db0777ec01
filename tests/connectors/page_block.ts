/** The first code block of this language on a page of docs/. */
export function pageBlock(page: string, language = "yaml"): string {
  const text = Deno.readTextFileSync(
    new URL(`../../docs/${page}`, import.meta.url),
  );
  return text.split("```" + language + "\n")[1]!.split("```")[0]!;
}
