// Tracks whether the focus is where the pointer left it. `:focus-visible` cannot tell, because it
// begins to match at the first key press.

let isFromPointer = false;

addEventListener("pointerdown", () => isFromPointer = true, true);
addEventListener("keydown", ({ key }) => isFromPointer &&= key !== "Tab", true);

/** Whether the user has moved the focus by keyboard, and so means keys for the focused element. */
export function isKeyboardFocus(): boolean {
  return !isFromPointer;
}

/** Moves the focus to an element that the user is to operate by keyboard. */
export function focusForKeyboard(element: HTMLElement): void {
  isFromPointer = false;
  element.focus();
}
