import { call, takeToken } from "/api.js";
import { useLoad } from "/hooks.js";
import { Keys } from "/keys/keys.js";
import { Changes } from "/pages/changes.js";
import { Leases } from "/pages/leases.js";
import { Load } from "/pages/load.js";
import { Overview } from "/pages/overview.js";
import { Space } from "/pages/space.js";
import { Tenants } from "/pages/tenants.js";
import { Watchers } from "/pages/watchers.js";
import { Session } from "/parts/dialog.js";
import { Icon } from "/parts/icon.js";
import { Loaded } from "/parts/states.js";
import { current, link } from "/route.js";
import { html, render, useEffect, useRef, useState } from "/preact.js";

const PAGES = [
  { name: "", title: "Overview", icon: "overview", View: Overview },
  { name: "keys", title: "Keys", icon: "key", View: Keys },
  { name: "changes", title: "Changes", icon: "changes", View: Changes },
  { name: "space", title: "Space", icon: "space", View: Space },
  { name: "load", title: "Load", icon: "load", View: Load },
  { name: "leases", title: "Leases", icon: "lock", View: Leases },
  { name: "watchers", title: "Watchers", icon: "eye", View: Watchers },
  { name: "tenants", title: "Tenants", icon: "tenants", View: Tenants },
];
const THEME = "lattice-theme";

function useRoute() {
  const [route, setRoute] = useState(current());
  useEffect(() => {
    const follow = () => (takeToken() ? location.reload() : setRoute(current()));
    addEventListener("hashchange", follow);
    return () => removeEventListener("hashchange", follow);
  }, []);
  return route;
}

function useTheme() {
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  const [theme, setTheme] = useState(localStorage.getItem(THEME) ?? system);
  document.documentElement.dataset.theme = theme;
  const other = theme === "dark" ? "light" : "dark";
  const toggle = () => {
    localStorage.setItem(THEME, other);
    setTheme(other);
  };
  return { theme, other, toggle };
}

function Health({ status }) {
  if (!status.data || status.error) {
    return html`<a class="health" href="#/"><span class="dot" />${status.error ? "No status" : "Connecting"}</a>`;
  }
  const warned = status.data.findings ? "warn" : "good";
  const tone = status.data.findings?.[0].problem ? "bad" : warned;
  const word = { good: "Healthy", warn: "Warnings", bad: "Problem" }[tone];
  return html`<a class="health ${tone}" href="#/"><span class="dot" />${word}</a>`;
}

/** The names are missing while no node responds, and never change once they are known. */
const loadSession = (signal, previous) =>
  previous?.cluster && previous.tenant ? previous : call("session", {}, { signal });

function App() {
  const route = useRoute();
  const { theme, other, toggle } = useTheme();
  const main = useRef();
  const session = useLoad(loadSession, [], 3000);
  const status = useLoad((signal) => call("status", {}, { signal }), [], 3000);
  const page = PAGES.find(({ name }) => name === route.page) ?? PAGES[0];
  const { cluster, tenant } = session.data ?? {};
  // A dialog must be able to name the tenant that it changes.
  const writable = Boolean(session.data?.writable && tenant);
  document.title = `${page.title} · Lattice`;
  return html`
    <button type="button" class="skip" onClick=${() => main.current.focus()}>Skip to the content</button>
    <header class="side">
      <div class="brand">
        <img src="/icon.svg" alt="" width="30" height="30" />
        <div>
          <strong>Lattice</strong>
          <small>${[cluster, tenant].filter(Boolean).join(" · ") || "Console"}</small>
        </div>
      </div>
      <nav aria-label="Pages">
        ${PAGES.map(
          (one) => html`
            <a href=${link(one.name)} aria-current=${one === page ? "page" : null}>
              <${Icon} name=${one.icon} />${one.title}
            </a>`,
        )}
      </nav>
      <div class="session">
        <${Health} status=${status} />
        ${session.data && html`<span class="badge ${writable ? "warn" : ""}">${writable ? "Can write" : "Read-only"}</span>`}
        <button type="button" class="quiet" id="theme" onClick=${toggle} aria-label="Switch to the ${other} theme">
          <${Icon} name=${other} />
        </button>
      </div>
    </header>
    <main ref=${main} tabindex="-1">
      <${Loaded} result=${session}>
        ${() => html`
          <${Session.Provider} value=${session.data}>
            <${page.View} key=${tenant} params=${route.params} status=${status} writable=${writable} theme=${theme} />
          <//>`}
      <//>
    </main>`;
}

takeToken();
render(html`<${App} />`, document.getElementById("app"));
