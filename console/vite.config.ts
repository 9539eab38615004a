import { defineConfig } from "vite";

export default defineConfig({
  base: "./", // works under any path of a reverse proxy
  build: {
    modulePreload: false,
    rollupOptions: {
      output: {
        entryFileNames: "app.js",
        assetFileNames: "app.[ext]",
        banner:
          "/*! Preact (c) Jason Miller, uPlot (c) Leon Sorokin; both under the MIT license */",
      },
    },
  },
  server: {
    proxy: {
      "^/(api/v1|rollway.v1|loki|prometheus|schemas|subjects|config|mode|session|sign-|oidc-)": {
        target: "http://127.0.0.1:9644",
      },
    },
  },
});
