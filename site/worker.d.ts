/** The bindings that wasm-bindgen makes of `src/lib.rs`. For `tsc` only. */
declare const wasm_bindgen: ((options: { module_or_path: string }) => Promise<unknown>) & {
  answer(question: string): string;
};
