// What t/lint asks of tests in JavaScript: ESLint's recommended rules.
import js from "@eslint/js";
import globals from "globals";

export default [js.configs.recommended, { languageOptions: { globals: globals.node } }];
