/** The first block in this language on a connector's page, with other ports. */
export function pageExample(
  connector: string,
  ports: Readonly<Record<number, number>> = {},
  language = "yaml",
): string {
  const page = new URL(
    `../../../docs/reference/connectors/${connector}.md`,
    import.meta.url,
  );
  const [, rest] = Deno.readTextFileSync(page).split(`\`\`\`${language}\n`);
  return rest!.split("```")[0]!.replace(
    /(?<=127\.0\.0\.1:)\d+/g,
    (port) => `${ports[Number(port)]}`,
  );
}
