import { Notice } from "/parts/states.js";
import { createContext, html, useContext, useLayoutEffect, useRef, useState } from "/preact.js";

/** Holds the ConsoleSession. */
export const Session = createContext({});

function Target() {
  const { cluster, tenant, endpoints } = useContext(Session);
  return html`
    <p class="target">
      ${cluster && html`<span>Cluster <b>${cluster}</b></span>`}
      ${tenant && html`<span>Tenant <b>${tenant}</b></span>`}
      <span>At ${endpoints.join(", ")}</span>
    </p>`;
}

/** While there is unsaved work, Escape and the Back button call `ask`, and the browser asks before it leaves. */
function useGuard(unsaved, ask) {
  useLayoutEffect(() => {
    const abort = new AbortController();
    const options = { signal: abort.signal };
    const hold = (event) => {
      event.preventDefault();
      ask();
    };
    if (unsaved) {
      addEventListener("keydown", (event) => event.key === "Escape" && hold(event), options);
      addEventListener("beforeunload", (event) => event.preventDefault(), options);
      window.navigation?.addEventListener(
        "navigate",
        (event) => event.navigationType === "traverse" && hold(event),
        options,
      );
    }
    return () => abort.abort();
  }, [unsaved]);
}

/**
 * A modal dialog that names its cluster. It has a button that confirms, unless `confirm` is absent. While it is
 * `writing`, it cannot be closed, because that would not stop the write.
 */
export function Dialog({
  title,
  confirm,
  danger,
  blocked,
  writing,
  wide,
  unsaved,
  onBack,
  onConfirm,
  onClose,
  children,
}) {
  const dialog = useRef();
  const [leaving, setLeaving] = useState(false);
  useLayoutEffect(() => dialog.current.showModal(), []);
  useGuard(unsaved && !writing, () => setLeaving(true));
  useGuard(writing, () => undefined);
  const busy = blocked || writing;
  const close = () => dialog.current.close();
  const submit = (event) => {
    event.preventDefault();
    if (confirm && !busy && !leaving) {
      onConfirm();
    }
  };
  // The second click of a double click could otherwise confirm a step that the user has not read.
  const once = (event) => event.detail > 1 && event.preventDefault();
  const question = html`
    <${Notice} tone="warn">Your changes are not saved.<//>
    <div class="buttons" key="question">
      <button type="button" onClick=${() => setLeaving(false)}>Keep editing</button>
      <button type="button" class="danger" onClick=${close}>Discard the changes</button>
    </div>`;
  const buttons = html`
    <div class="buttons" key="buttons">
      ${onBack && html`<button type="button" class="back" disabled=${writing} onClick=${onBack}>Back to the editor</button>`}
      <button type="button" disabled=${writing} onClick=${unsaved ? () => setLeaving(true) : close}>${confirm ? "Cancel" : "Close"}</button>
      ${confirm && html`<button type="submit" class=${danger ? "danger" : "primary"} disabled=${busy} onClick=${once}>${confirm}</button>`}
    </div>`;
  return html`
    <dialog ref=${dialog} class=${wide ? "roomy" : ""} onClose=${onClose} aria-label=${title}>
      <form class="stack" onSubmit=${submit}>
        <div><h2>${title}</h2><${Target} /></div>
        ${children}
        ${leaving ? question : buttons}
      </form>
    </dialog>`;
}
