// Every view has a URL such as #/keys?key=/a/b. The values of its parameters are bytes.

import { fromUrl, toUrl } from "/bytes.js";

export function current() {
  const [, page = "", query = ""] = /^#\/([a-z]*)\??(.*)$/.exec(location.hash) ?? [];
  const pairs = query.split("&").map((pair) => pair.split("=").map(fromUrl));
  return { page, params: Object.fromEntries(pairs.filter((pair) => pair.length === 2)) };
}

export function link(page, params = {}) {
  const given = Object.entries(params).filter(([, value]) => value);
  const query = given.map(([name, value]) => `${name}=${toUrl(String(value))}`).join("&");
  return `#/${page}${query && "?"}${query}`;
}

export function go(page, params) {
  location.hash = link(page, params);
}
