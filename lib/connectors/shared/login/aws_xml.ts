/** As much of XML as the messages of S3 and STS need. */

const entities = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'" };

/** The text of the first element with this name. Empty if there is none. */
export function element(xml: string, name: string): string {
  const text = new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1] ?? "";
  return text.replace(
    /&(?:(amp|lt|gt|quot|apos)|#(\d+|x[\da-fA-F]+));/g,
    (_, named: keyof typeof entities | undefined, number) =>
      named ? entities[named] : String.fromCodePoint(Number(`0${number}`)),
  );
}

export function xmlText(text: string): string {
  return text.replace(/[&<>\r\n]/g, (char) => `&#${char.charCodeAt(0)};`);
}
