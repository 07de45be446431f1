import { call } from "/api.js";
import { toText } from "/bytes.js";
import { zone } from "/format.js";
import { useEffect, useState } from "/preact.js";

/**
 * Loads something, and again when `inputs` change. With `every`, it also polls while the tab is visible.
 *
 * `load` gets an abort signal and the previous result for the same inputs. After a failure, the result keeps the last
 * data, and `at` says when that was loaded.
 */
export function useLoad(load, inputs, every = 0) {
  const identity = JSON.stringify(inputs);
  const [state, setState] = useState({});
  const [attempt, setAttempt] = useState(0);
  useEffect(() => {
    const abort = new AbortController();
    let timer;
    let data;
    const update = (change) => {
      if (!abort.signal.aborted) {
        setState((old) => ({ ...(old.identity === identity ? old : { identity }), ...change }));
      }
    };
    const run = async () => {
      if (!(data && document.hidden)) {
        try {
          data = await load(abort.signal, data);
          update({ data, error: null, at: Date.now() });
        } catch (error) {
          update({ error });
        }
      }
      if (every && !abort.signal.aborted) {
        timer = setTimeout(run, every);
      }
    };
    run();
    return () => {
      abort.abort();
      clearTimeout(timer);
    };
  }, [identity, attempt, every]);
  return { ...(state.identity === identity ? state : {}), reload: () => setAttempt((last) => last + 1) };
}

/** Runs one action of the user at a time, and remembers its failure. */
export function useAction() {
  const [state, setState] = useState({});
  const run = async (action) => {
    setState({ busy: true });
    try {
      await action();
      setState({});
    } catch (error) {
      setState({ error });
    }
  };
  return { ...state, run };
}

/**
 * Turns a revision or a time that the user has typed into the URL parameters `at` and `time`. A failure lasts until
 * the URL changes.
 */
export function useMoment(change) {
  const action = useAction();
  const [asked, setAsked] = useState("");
  const travel = (text) => {
    setAsked(location.hash);
    action.run(async () => {
      const found = text ? await call("moment", { text: toText(text), zone: zone() }) : {};
      change({ at: found.revision, time: found.second });
    });
  };
  return { travel, error: asked === location.hash && action.error };
}

/** Returns the width of an element, which is 0 at first. */
export function useWidth(ref) {
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(Math.floor(entry.contentRect.width)));
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, [ref]);
  return width;
}
