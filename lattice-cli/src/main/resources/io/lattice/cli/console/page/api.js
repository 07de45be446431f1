// Calls the console's server. Its messages are those of console.proto and inspect.proto, so fields with a default
// value are absent, 64-bit numbers are strings, and keys are base64.

const TOKEN = "lattice-token";

// A page keeps the token that it was loaded with. Another tab may store the token of a new console on the same port,
// which serves another cluster or tenant than the one that this page shows.
let token;

/** Takes the token out of the link, so that it stays out of bookmarks and screenshots. */
export function takeToken() {
  const given = /^#token=([0-9a-f]+)$/.exec(location.hash);
  if (given) {
    localStorage.setItem(TOKEN, given[1]);
    history.replaceState(null, "", "#/");
  }
  token ??= localStorage.getItem(TOKEN) ?? "";
  return Boolean(given);
}

async function* lines(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const pieces = part.value.split("\n");
    pieces[0] = rest + pieces[0];
    rest = pieces.pop();
    yield* pieces;
  }
}

/** Makes a call and returns its last message. The others, which report progress, go to `onMessage`. */
export async function call(name, request = {}, { signal, onMessage } = {}) {
  let last;
  try {
    const response = await fetch(`/api/${name}`, {
      method: "POST",
      headers: { "X-Lattice-Token": token },
      body: JSON.stringify(request),
      signal,
    });
    for await (const line of lines(response.body)) {
      last = JSON.parse(line);
      onMessage?.(last);
    }
  } catch (cause) {
    throw new Error("the console does not respond. Run `lattice console` again, and open its new link.", { cause });
  }
  if (!last || last.error) {
    throw new Error(last?.error ?? "the console has sent no response");
  }
  return last;
}

/**
 * Returns a page with up to `request.limit` rows in its field `rows`. A busy node ends a page early, so this asks for
 * the rest. It makes at most one call for each row.
 */
export async function fullPage(name, rows, request, options) {
  const page = { [rows]: [], ...(await call(name, request, options)) };
  for (let calls = 1; page.next && page[rows].length < request.limit && calls < request.limit; calls++) {
    const rest = await call(name, { ...request, limit: request.limit - page[rows].length, from: page.next }, options);
    page[rows].push(...(rest[rows] ?? []));
    page.next = rest.next;
  }
  return page;
}
