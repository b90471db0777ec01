/** The view is in the fragment of the URL, so every view can be bookmarked and sent to a colleague. */

export type Route = Readonly<Record<string, string>>;

export function currentRoute(): Route {
  return Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
}

/** The query string of a route, without its empty parameters. */
export function searchOf(route: Route): string {
  return `${new URLSearchParams(
    Object.entries(route).filter(([, value]) => value !== ""),
  )}`;
}

export function hrefOf(route: Route): string {
  return `#${searchOf(route)}`;
}
