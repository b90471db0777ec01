/** The address of a Unix socket can be relative, and then means another socket in each working directory. */
import { resolve } from "node:path";

export function absoluteUrl(url: string): string {
  const [, path] = /^unix:(?:\/\/)?(.+)/s.exec(url) ?? [];
  return path === undefined ? url : `unix:${resolve(path)}`;
}
