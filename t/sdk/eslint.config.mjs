// What t/lint asks of JavaScript: ESLint's recommended rules.  The page of ddb-web runs in a browser, but its core must not need one.
import js from "@eslint/js";
import globals from "globals";

const page = "cmd/ddb-web/page";

export default [
  js.configs.recommended,
  { ignores: [`${page}/**`], languageOptions: { globals: globals.node } },
  { files: [`${page}/**/*.js`, "t/web/**/*js"], ignores: [`${page}/core/**`], languageOptions: { globals: globals.browser } },
  { files: [`${page}/core/*.js`], languageOptions: { globals: { atob: "readonly", btoa: "readonly" } } },
];
