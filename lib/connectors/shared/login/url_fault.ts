// Pure
/** What the readers of the URLs of databases share. */

/** Its message continues the name of the option, and never has the password. */
export class UrlFault extends Error {}

/** The message of the `UrlFault` that `read` throws for this URL, if any. */
export function faultOf(
  read: (url: string) => unknown,
  url: string,
): string | undefined {
  try {
    read(url);
  } catch (error) {
    if (error instanceof UrlFault) return error.message;
    throw error;
  }
}

/** A text with a "%" that begins no escape stands for itself. */
export function decoded(text: string): string {
  if (/%00|\0/.test(text)) throw new UrlFault("must not have a zero byte");
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
