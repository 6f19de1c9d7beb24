// Makes a worker of the bindings that stand before this in `engine.js`.

/** @type {Promise<unknown>} */
const loaded = wasm_bindgen({ module_or_path: 'engine_bg.wasm' });

// An error reaches the page as an event of the worker.
addEventListener('message', (event) =>
  loaded.then(() => postMessage(wasm_bindgen.answer(event.data))).catch(reportError),
);
