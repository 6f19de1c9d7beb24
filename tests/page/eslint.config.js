import js from '@eslint/js';

// For the code of the page, and what tests it. Names are looked after by `tsc`, which knows all parts of the
// page.
export default [
  js.configs.recommended,
  {
    rules: {
      'no-undef': 'off',

      eqeqeq: 'error',
      'no-var': 'error',
      'prefer-const': 'error',
      complexity: ['error', 40],
      'max-lines-per-function': ['error', { max: 100, skipComments: true, skipBlankLines: true }],
    },
  },
];
