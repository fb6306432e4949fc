-- Runs once in each state, as Lua 5.4, with the native libraries. Scripts reach only what is put into `globals`.
local base, coroutine, debug, math, os, string, table = ...
local error, next, setmetatable, type = base.error, base.next, base.setmetatable, base.type
local prelude = {}

function prelude.kill() error("killed", 0) end
debug.sethook(prelude.kill, "", 1000000)

-- A host function fails by leaving this box to be closed.
prelude.box = setmetatable({ false }, {
  __close = function(box)
    local value = box[1]
    box[1] = false
    error(value, 0)
  end,
})

local function refuse() error("Attempt to modify a readonly table", 2) end

function prelude.readonly(contents)
  return setmetatable({}, { __index = contents, __newindex = refuse, __metatable = false })
end

local strict = {
  __index = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. name .. "'", 2)
  end,
}

local globals = setmetatable({}, strict)
local view = prelude.readonly(globals)
prelude.globals = globals
globals._G = view
debug.getregistry()[2] = view

function prelude.useglobals(contents)
  debug.getmetatable(view).__index = setmetatable(contents, strict)
end

for name in string.gmatch("assert error ipairs next pairs pcall rawequal select tonumber tostring type", "%a+") do
  globals[name] = base[name]
end
globals.unpack = table.unpack
for name, library in next, { math = math, string = string, table = table } do
  globals[name] = prelude.readonly(library)
end

return prelude
