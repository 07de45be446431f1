// The parts of Preact that the page uses, with htm's templates in the place of JSX.
import htm from "/vendor/htm.js";
import { h } from "/vendor/preact.js";

export { createContext, render } from "/vendor/preact.js";
export { useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from "/vendor/preact-hooks.js";

export const html = htm.bind(h);
