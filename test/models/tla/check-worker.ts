import { serve } from "../../kit/threads.ts";
import { checkInstance } from "./lib/check-instance.ts";

serve((file: string) => checkInstance(file));
